/** The panel's only row of controls: the next action, and the choice of code. It stays at the top while the page scrolls. */
import { html, nothing, type TemplateResult } from 'lit';
import { live } from 'lit/directives/live.js';
import type { LabInfo, SceneInfo } from '../../src/common/protocol/catalogue.ts';
import { offeredChoices } from '../../src/common/protocol/client-choices.ts';
import { exerciseLanguages, isExerciseLanguage } from '../../src/common/protocol/exercise-languages.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import { isBusy, nextAction } from '../lesson/next-action.ts';
import { type Frame, localize } from '../state/frame.ts';
import { icons } from './icons.ts';

/** The next action is always the same element, so that it keeps the keyboard focus from one step to the next. */
export function actionBar(frame: Frame, lab: LabInfo, scene: SceneInfo, verdict: Verdict | undefined): TemplateResult {
  const { t, act, view } = frame;
  const { label, message } = nextAction(frame, lab, scene, verdict);
  const [runs, stops] = [message.type === 'run', message.type === 'abort'];
  const icon = runs ? icons.play : stops ? icons.stop : undefined;
  const rerun = html`<vscode-button appearance="secondary" class="run"
    @click=${() => act.post({ type: 'run' })}>${t.run}</vscode-button>`;
  return html`<div class="action-bar">
    <vscode-button class="next ${icon ? 'run' : ''} ${stops ? 'stop' : ''}" appearance=${view.page === 'question' ? 'secondary' : 'primary'}
      ?disabled=${view.phase === 'stopping'} @click=${() => act.post(message)}>
      <div class="action-label">${icon ?? nothing}${label}${icon ? nothing : icons.fold}</div></vscode-button>
    ${icon || view.page ? nothing : rerun}
    ${view.page === 'recap' ? nothing : view.page === 'idea' || view.page === 'fix' ? languageChoice(frame, lab) : clientChoice(frame, lab)}
  </div>`;
}

function clientChoice(frame: Frame, lab: LabInfo): TemplateResult {
  const { view, t, act } = frame;
  const choices = Map.groupBy(offeredChoices(lab, view.client), ({ whose }) => whose === 'library');
  const options = (ofLibraries: boolean): TemplateResult[] | undefined =>
    choices.get(ofLibraries)?.map(({ id, title }) => option(id, localize(frame, title), view.client));
  const choose = (e: Event): void => {
    const select = e.target as HTMLSelectElement;
    act.post({ type: 'choose', client: select.value });
    // The host may refuse the choice, for example if the exercise needs a folder.
    select.value = view.client;
  };
  return html`<label><span>${t.lesson.code}</span><select class="client-choice" aria-label=${t.code} ?disabled=${isBusy(frame)}
    @change=${choose}>
    ${options(false)}${choices.has(true) ? html`<optgroup label=${t.libraries}>${options(true)}</optgroup>` : nothing}
  </select></label>`;
}

function languageChoice({ t, act, lesson }: Frame, { exercise }: LabInfo): TemplateResult | typeof nothing {
  const others = exercise.languages?.flatMap(({ language, solution }) => (solution ? language : [])) ?? [];
  if (others.length === 0) return nothing;
  const choose = (e: Event): void => {
    const { value: language } = e.target as HTMLSelectElement;
    if (isExerciseLanguage(language)) act.post({ type: 'code-language', language });
  };
  return html`<label title=${t.lesson.languageHint}><span>${t.lesson.language}</span><select aria-label=${t.lesson.languageHint} @change=${choose}>
    ${(['typescript', ...others] as const).map((id) => option(id, exerciseLanguages[id].name, lesson?.language))}
  </select></label>`;
}

function option(id: string, title: string, selected: string | undefined): TemplateResult {
  return html`<option value=${id} ?selected=${id === selected} .selected=${live(id === selected)}>${title}</option>`;
}

/** Moves the focus to the next action if a render removed the focused control, such as the answer to a question. */
export function keepFocus(root: Element, focused: Element | null): void {
  if (!focused || focused.isConnected || !document.hasFocus() || document.activeElement !== document.body) return;
  root.querySelector<HTMLElement>('.action-bar .next')?.focus({ preventScroll: true });
}
