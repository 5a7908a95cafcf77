/** The entry point of a shared run's page. It renders the run and its code from data embedded in the page. */
import type { HistoryEvent, RunHeader } from '../../src/common/protocol/history.ts';
import type { FromPanel } from '../../src/common/protocol/panel-messages.ts';
import { emptyView, type View } from '../../src/common/protocol/panel-state.ts';
import { type SharedRun, sharedIds } from '../../src/common/protocol/shared-run.ts';
import { languageOf } from '../../src/common/text/text.ts';
import { App } from '../app.ts';
import { Folds } from '../state/collapsed-cards.ts';
import { registerToolkit } from '../toolkit.ts';
import { CodePane } from './code-pane.ts';
import { sharedPage } from './page.ts';
import { followTheme } from './theme-and-language.ts';
import './shared.css';

function dataIn(id: string): string {
  return document.getElementById(id)?.textContent ?? '';
}

/** Reconstructs the lab's view as it was at the end of the run. */
function viewOf({ lab, step }: SharedRun, header: RunHeader, events: HistoryEvent[]): View {
  const { runtime, scene, client } = header;
  const services = header.services.map(({ id, kind, version }) => {
    return { id, kind, version, runtime, state: 'ready', address: '' } as const;
  });
  const position = step && ({ step, page: 'challenge', challenge: step.challenge.id } as const);
  return { ...emptyView, lab, services, scene, client, ...position, run: { header, events } };
}

/** Forwards arrow keys to the list of steps or the sequence diagram when no control has the focus. */
function takeArrows(event: KeyboardEvent): void {
  const { key, target } = event;
  if (!key.startsWith('Arrow') || target !== document.body) return;
  const step = document.querySelector<HTMLElement>('.story button[tabindex="0"], .sequence .row[tabindex="0"]');
  if (!step) return;
  event.preventDefault();
  step.focus({ preventScroll: true });
  step.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true, cancelable: true }));
}

registerToolkit();
followTheme();
const shared = JSON.parse(dataIn(sharedIds.run)) as SharedRun;
const [header, ...events] = dataIn(sharedIds.history)
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line)) as [RunHeader, ...HistoryEvent[]];
events.sort((a, b) => a.time - b.time || a.index - b.index);
const root = document.createElement('main');
document.body.append(root);

const code = new CodePane(shared.files, (line) => app.receive({ type: 'reveal', line }));
const post = (message: FromPanel): void => {
  if (message.type !== 'goto') return;
  code.show(message.line);
  app.schedule();
};
// Do not persist any state, so that the page looks the same every time it is opened.
const folds = new Folds({ getState: () => undefined, setState: () => {} });
const setLanguage = (language: View['scene']): void => app.receive({ type: 'hello', language: languageOf(language) });
const app = new App(root, (frame) => sharedPage(frame, code, setLanguage, shared.report), post, folds);
setLanguage(navigator.language);
app.receive({
  type: 'view',
  message: { type: 'snapshot', seq: 0, now: -1, view: viewOf(shared, header, events) },
});
document.addEventListener('keydown', takeArrows);
