/** The layout of step mode. The page fills the window, and the diagram takes the height that the controls leave. */
import { html, nothing, type TemplateResult } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import type { StepState } from '../../src/common/protocol/step/step-state.ts';
import { languageNote } from '../lesson/language.ts';
import { challengeAction } from '../lesson/next-action.ts';
import type { RunModel } from '../model/run-model.ts';
import { clientChoice, nextButton } from '../parts/action-bar.ts';
import { failureNote } from '../parts/empty-state.ts';
import { panelHeader, statusLine } from '../parts/header.ts';
import { link } from '../parts/links.ts';
import { inline } from '../parts/markdown.ts';
import { practiceHeader } from '../practice/page.ts';
import { sequenceDiagram } from '../sequence/diagram.ts';
import { sequenceOf } from '../sequence/model/sequence.ts';
import { valuesTable } from '../sequence/values-table.ts';
import { type Frame, localize } from '../state/frame.ts';
import { offeredMoves, rowSummary } from './actors.ts';
import { currentData } from './current-data.ts';
import { endingCard, requestLink, skippedMoves } from './ending.ts';
import { toolKeys } from './keyboard.ts';
import { challengeIn, type Goal, positionIn } from './position.ts';

export function stepPage(frame: Frame, lab: LabInfo): TemplateResult {
  const { view, model, stepStatus, practice } = frame;
  const { stepMode: t } = frame.t;
  const [challenge, step] = [challengeIn(view), positionIn(view)];
  return html`<div class="step-mode" data-moves=${step?.played.length ?? nothing} aria-busy=${stepStatus.busy}>
    <div class="action-bar">${nextButton(frame, challengeAction(frame, lab, model?.verdict))}
      ${step && !step.end ? moveCount(frame, step) : nothing} ${challenge && !practice ? codeChoice(frame, lab, challenge, step) : nothing}</div>
    ${practice ? practiceHeader(frame, practice) : panelHeader(frame, lab)} ${challenge && goal(frame, challenge, step)} ${languageNote(frame, lab)} ${failureNote(frame)}
    ${stepStatus.error && html`<p class="failure-note" role="alert">${localize(frame, stepStatus.error)}</p>`}
    ${step && model ? board(frame, model, step) : html`<p class="step-instructions dim" role="status">${stepStatus.busy ? t.starting : t.notRunning}</p>`}
    <footer><div class="step-status" role="status">${step && status(frame)}</div>${statusLine(frame, lab, model)}</footer>
  </div>`;
}

function moveCount({ t: { stepMode: t } }: Frame, { played, challenge, client }: StepState): TemplateResult {
  return html`<span class="move-count"><b>${t.count(played.length)}</b>
    ${client === challenge.client ? html`<span class="dim">· ${t.shortest(challenge.solution.length)}</span>` : nothing}</span>`;
}

/** Choosing other code keeps the moves. */
function codeChoice(frame: Frame, lab: LabInfo, { id }: Goal, step: StepState | undefined): TemplateResult {
  return clientChoice(frame, lab, step?.client ?? frame.view.client, (client) => ({
    type: 'step-mode',
    request: step?.played.length ? { action: 'try', client } : { action: 'open', challenge: id, client },
  }));
}

function goal(frame: Frame, { id, title, setup, hint }: Goal, step: StepState | undefined): TemplateResult {
  // A challenge's setup and hint describe its own code, not a review's.
  const { act, folds, practice } = frame;
  const { stepMode: t } = frame.t;
  const hasMoves = !!step?.played.length;
  // A hint that was open during play must not take the verdict's space.
  const hintFold = `hint ${id}${step?.end ? ' end' : ''}`;
  const showsHint = folds.isOpen(hintFold) === true && !practice;
  // A button with the `disabled` attribute would lose the focus.
  const tool = (action: 'undo' | 'restart', isEnabled: boolean): TemplateResult =>
    html`<button class="move" data-keys=${toolKeys[action]} aria-disabled=${!isEnabled}
      @click=${() => isEnabled && act.post({ type: 'step-mode', request: { action } })}><kbd>${toolKeys[action]}</kbd> ${t[action]}</button>`;
  const hintButton = html`<button class="move" data-keys=${toolKeys.hint} aria-expanded=${showsHint}
    @click=${() => act.fold(hintFold, !folds.isOpen(hintFold))}><kbd>${toolKeys.hint}</kbd> ${t.hint}</button>`;
  const canRewind = hasMoves || !!frame.stepStatus.error;
  return html`<h2><span class="dim">${t.goal}</span> ${localize(frame, title)}</h2>
    ${step?.end || practice ? nothing : html`<p class="step-setup">${inline(localize(frame, setup))}</p>`}
    <div class="move-line step-tools">${tool('undo', canRewind)}${tool('restart', canRewind || !!step)}
      ${practice ? nothing : hintButton}
      <span>${hasMoves ? requestLink(frame, t.save, { action: 'save' }) : nothing}
        ${hasMoves ? requestLink(frame, t.share, { action: 'share' }) : nothing} ${requestLink(frame, t.leave, { action: 'leave' })}</span></div>
    <div aria-live="polite">${showsHint ? html`<p class="answer-note step-hint">${inline(localize(frame, hint))} ${requestLink(frame, t.showSolution, { action: 'solution' })}</p>` : nothing}</div>`;
}

function board(frame: Frame, model: RunModel, step: StepState): TemplateResult {
  const { stepMode: t } = frame.t;
  return html`<div aria-live="polite">${step.end ? endingCard(frame, model, step) : announcement(frame, model, step)}
      ${skippedMoves(frame, step)}</div>
    ${step.end ? nothing : html`${offeredMoves(frame, model, step)} ${currentData(frame, model)}`}
    ${step.played.length === 0 && !step.end ? html`<p class="step-instructions dim">${t.instructions}</p>` : nothing}
    ${sequenceDiagram(frame, model)} ${valuesTable(frame, model)}`;
}

/** Tells screen readers what the last move did. */
function announcement(frame: Frame, model: RunModel, { played }: StepState): TemplateResult {
  const rows = sequenceOf(model).rows.filter(({ time }) => time >= (played.at(-1)?.time ?? Infinity));
  const parts = [frame.t.stepMode.count(played.length), ...rows.map((row) => `${row.from}: ${rowSummary(frame, row)}`)];
  return html`<p class="spoken">${parts.join('. ')}</p>`;
}

function status({ t, typed, stepStatus, act, view }: Frame): unknown {
  if (typed.prefix) return html`<p><kbd>${typed.prefix}</kbd> ${t.stepMode.chooseDigit}</p>`;
  if (typed.refused) return html`<p>${t.stepMode.unavailable(typed.refused)}</p>`;
  if (!stepStatus.busy) return nothing;
  // The style sheet delays this notice, and the key restarts the delay for each move.
  return keyed(
    view.step,
    html`<p class="step-working">${t.stepMode.working} ${link(t.stop, t.stop, () => act.post({ type: 'abort' }))}</p>`,
  );
}
