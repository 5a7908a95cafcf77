/** The layout of a shared run's page, with the timeline beside or above the code. */

import { html, type TemplateResult } from 'lit';
import { isAppRun } from '../../src/common/course/service-lab-info.ts';
import { trackTitles } from '../../src/common/course/tracks.ts';
import type { ServiceReport } from '../../src/common/protocol/app/service-report.ts';
import type { Language } from '../../src/common/text/text.ts';
import { serviceReport } from '../app-run/report.ts';
import { statusLine } from '../parts/header.ts';
import { prose } from '../parts/scene.ts';
import { tooltip } from '../parts/tooltip.ts';
import { run } from '../run-view.ts';
import { clientTitle, type Frame, localize } from '../state/frame.ts';
import type { CodePane } from './code-pane.ts';
import { schedule } from './schedule.ts';
import { strings } from './strings.ts';
import { languageChoice } from './theme-and-language.ts';

/**
 * Dimensions of the two-column layout in pixels. `from` is the minimum page width. `code` is the width of the code
 * column, including the gap. See shared.css.
 */
const beside = { from: 980, code: 500 } as const;

export function sharedPage(
  whole: Frame,
  code: CodePane,
  setLanguage: (language: Language) => void,
  report?: ServiceReport,
): TemplateResult {
  const isWide = whole.width >= beside.from;
  const frame = { ...whole, isShared: true, width: whole.width - (isWide ? beside.code : 0) };
  const { view, model, language } = frame;
  const [scene] = view.lab?.scenes ?? [];
  if (!view.lab || !scene || !model) return html``;
  document.documentElement.lang = language;
  const startedAt = new Date(model.header.startedAt).toLocaleString(language, {
    dateStyle: 'long',
    timeStyle: 'short',
  });
  const codeBelow = isWide ? '' : code.draw(frame, model);
  return html`<div class=${isWide ? 'columns' : ''}>
    <article>
      <header class="title-line">
        <h1><span class="dim">${isAppRun(model) ? 'Distributed Lab' : localize(frame, trackTitles[view.lab.track])}</span><span class="dim separator" aria-hidden="true">›</span>${localize(frame, view.lab.title)}</h1>
        ${languageChoice(language, setLanguage)}
      </header>
      ${report && serviceReport(frame, report)}
      <h2>${localize(frame, scene.title)} ${isAppRun(model) ? '' : html`<span class="dim">· ${clientTitle(frame, model)}</span>`}</h2>
      ${prose(frame, scene, !view.step)}
      ${view.step ? [schedule(frame, model, view.step), codeBelow] : run(frame, model, codeBelow)}
      <footer>${statusLine(frame, view.lab, model)}
        <p class="dim">${strings.recorded[language](startedAt)}</p></footer>
    </article>
    ${isWide ? code.draw(frame, model) : ''}
  </div> ${tooltip(frame)}`;
}
