/** The entry point of a shared Inspector page, which reads its data from the page itself. */
import { html } from 'lit';
import { type SharedInspection, sharedInspectionId } from '../../src/common/protocol/inspector/shared-page.ts';
import { type Language, languageOf } from '../../src/common/text/text.ts';
import { followTheme, languageChoice } from '../shared-page/theme-and-language.ts';
import { InspectorApp } from './app.ts';
import { sessionBody } from './parts/session.ts';
import { strings } from './strings.ts';
import './inspector.css';
import '../shared-page/palette.css';

const { inspection, includesValues } = JSON.parse(
  document.getElementById(sharedInspectionId)?.textContent ?? '',
) as SharedInspection;
const recordedAt = new Date(Date.parse(inspection.header.startedAt) + inspection.now / 1e6);
const setLanguage = (language: Language): void => app.receive({ type: 'hello', language });

const app: InspectorApp = new InspectorApp(
  ({ localize, language }, session) =>
    session &&
    html`<header>
      <div class="title-line"><h1 tabindex="-1">${localize(strings.sharedTitle)}</h1>${languageChoice(language, setLanguage)}</div>
      <p class="note">${localize(strings.recorded(recordedAt.toLocaleString(language, { dateStyle: 'long', timeStyle: 'short' })))}</p>
      <p class="notice privacy">${localize(includesValues ? strings.valuesIncluded : strings.valuesOmitted)}</p>
    </header>
    ${sessionBody(session)}`,
);
followTheme();
setLanguage(languageOf(navigator.language));
app.receive({ type: 'status', status: { mode: inspection.header.mode, phase: 'stopped' } });
app.receive({ type: 'inspection', inspection });
