/** The panel's only row of controls: the next action, and the choice of code. It stays at the top while the page scrolls. */
import { html, nothing, type TemplateResult } from 'lit';
import { live } from 'lit/directives/live.js';
import { offeredChoices } from '../../src/common/course/client-choices.ts';
import type { LabInfo, SceneInfo } from '../../src/common/protocol/catalogue.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import type { FromPanel } from '../../src/common/protocol/panel-messages.ts';
import { isBusy, type NextAction, nextAction } from '../lesson/next-action.ts';
import { type Frame, localize } from '../state/frame.ts';
import { isStepMode } from '../step/position.ts';
import { icons } from './icons.ts';

/** The next action is always the same element, so that it keeps the keyboard focus from one step to the next. */
export function actionBar(frame: Frame, lab: LabInfo, scene: SceneInfo, verdict: Verdict | undefined): TemplateResult {
  const { t, act, view } = frame;
  const action = nextAction(frame, lab, scene, verdict);
  const rerun = html`<vscode-button appearance="secondary" class="run"
    @click=${() => act.post({ type: 'run' })}>${t.run}</vscode-button>`;
  const choice = clientChoice(frame, lab, view.client, (client) => ({ type: 'choose', client }));
  return html`<div class="action-bar">
    ${nextButton(frame, action)} ${iconOf(action) || view.page ? nothing : rerun} ${view.page && view.page !== 'question' ? nothing : choice}
  </div>`;
}

function iconOf({ message: { type } }: NextAction): TemplateResult | undefined {
  return type === 'run' ? icons.play : type === 'abort' ? icons.stop : undefined;
}

export function nextButton({ act, view }: Frame, action: NextAction): TemplateResult {
  const { label, message, skips } = action;
  const icon = iconOf(action);
  return html`<vscode-button class="next ${icon ? 'run' : ''} ${message.type === 'abort' ? 'stop' : ''}" appearance=${skips ? 'secondary' : 'primary'}
    ?disabled=${view.phase === 'stopping'} @click=${() => act.post(message)}>
    <div class="action-label">${icon ?? nothing}${label}${icon ? nothing : icons.fold}</div></vscode-button>`;
}

export function clientChoice(
  frame: Frame,
  lab: LabInfo,
  selected: string,
  messageFor: (client: string) => FromPanel,
): TemplateResult {
  const { view, t, act } = frame;
  const offered = offeredChoices(lab, selected).filter(({ whose }) => whose !== 'library' || !isStepMode(view));
  const choices = Map.groupBy(offered, ({ whose }) => whose === 'library');
  const options = (ofLibraries: boolean): TemplateResult[] | undefined =>
    choices.get(ofLibraries)?.map(({ id, title }) => option(id, localize(frame, title), selected));
  const choose = (e: Event): void => {
    const select = e.target as HTMLSelectElement;
    act.post(messageFor(select.value));
    // The host may refuse the choice, for example if the exercise needs a folder.
    select.value = selected;
  };
  return html`<label><span>${t.lesson.code}</span><select class="client-choice" aria-label=${t.code} ?disabled=${isBusy(frame)}
    @change=${choose}>
    ${options(false)}${choices.has(true) ? html`<optgroup label=${t.libraries}>${options(true)}</optgroup>` : nothing}
  </select></label>`;
}

function option(id: string, title: string, selected: string | undefined): TemplateResult {
  return html`<option value=${id} ?selected=${id === selected} .selected=${live(id === selected)}>${title}</option>`;
}

/**
 * Renders the page. If that removes the focused control, such as the answer to a question, the focus moves to the
 * enclosing `data-keeps-focus` element, or else to the next action.
 */
export function keepFocus(root: Element, render: () => void): void {
  const focused = document.activeElement;
  const group = focused?.closest<HTMLElement>('[data-keeps-focus]');
  render();
  if (!focused || focused.isConnected || !document.hasFocus() || document.activeElement !== document.body) return;
  (group?.isConnected ? group : nextIn(root))?.focus({ preventScroll: true });
}

/** Drops the second click of a double click if the first one has put another action under the pointer. */
export function ignoreStrayClicks(root: HTMLElement): void {
  let clicked: string | null | undefined;
  const check = (event: MouseEvent): void => {
    const label = (event.target as Element).closest('.action-bar > vscode-button')?.textContent;
    if (event.detail < 2) clicked = label;
    else if (label && label !== clicked) event.stopPropagation();
  };
  root.addEventListener('click', check, { capture: true });
}

/** Gives the next action the focus if the page has received it without a focused control. */
export function focusNext(root: Element): void {
  if (document.activeElement === document.body) nextIn(root)?.focus({ preventScroll: true });
}

const nextIn = (root: Element): HTMLElement | null => root.querySelector('.action-bar .next');
