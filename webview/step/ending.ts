/** The result of a finished schedule. */
import { html, nothing, type TemplateResult } from 'lit';
import { mine } from '../../src/common/protocol/client-ids.ts';
import type { StepRequest } from '../../src/common/protocol/panel-messages.ts';
import type { StepState } from '../../src/common/protocol/step/step-state.ts';
import type { RunModel } from '../model/run-model.ts';
import { link, sourceLink } from '../parts/links.ts';
import { inline } from '../parts/markdown.ts';
import { verdictCard } from '../parts/verdict.ts';
import { sequenceOf } from '../sequence/model/sequence.ts';
import { type Frame, localize } from '../state/frame.ts';
import { rowSummary } from './actors.ts';
import { moveText } from './move-text.ts';
import { type Ending, endingOf, isFound } from './position.ts';

export function requestLink({ act }: Frame, label: string, request: StepRequest): TemplateResult {
  return link(label, label, () => act.post({ type: 'step-mode', request }));
}

export function endingCard(frame: Frame, model: RunModel, step: StepState): TemplateResult | typeof nothing {
  const ending = endingOf(step, model.verdict);
  if (!ending) return nothing;
  const [title, remark] = headline(frame, step, ending);
  return html`<div class="step-end" data-ending=${ending}>
    <p><b class=${ending === 'reached' && !isFound(step) ? 'is-won' : nothing}>${title}</b> ${remark}</p>
    ${verdictCard(frame, model.verdict)} ${ending === 'protected' ? protection(frame, model, step) : nothing}
    ${frame.isShared || frame.practice ? nothing : otherActions(frame, step, ending)}
  </div>`;
}

function otherActions(frame: Frame, step: StepState, ending: Ending): TemplateResult {
  const { stepMode: t } = frame.t;
  if (ending !== 'reached' && ending !== 'protected') return html`<p class="lesson-links">${t.retry}</p>`;
  return html`<p class="lesson-links">
    ${ending === 'protected' ? requestLink(frame, t.freePlay, { action: 'restart' }) : nothing}
    ${isFound(step) ? requestLink(frame, t.tryFixed, { action: 'try', client: step.challenge.fixed }) : nothing}
    ${requestLink(frame, step.client === mine ? t.retryMine : t.tryMine, { action: 'try', client: mine })}</p>`;
}

export function skippedMoves(frame: Frame, { skipped }: StepState): TemplateResult | typeof nothing {
  if (skipped.length === 0) return nothing;
  return html`<p class="answer-note skipped-moves">${frame.t.stepMode.skipped} ${skipped.map((move) => moveText(frame, { move })).join('; ')}</p>`;
}

function headline(frame: Frame, step: StepState, ending: Ending): [string, string?] {
  const { stepMode: t } = frame.t;
  const { played, challenge, client } = step;
  if (ending === 'protected') return [t.endings.protected, t.onlyThisSchedule];
  if (ending !== 'reached') return [t.endings[ending]];
  if (isFound(step)) return [t.reproduced(played.length)];
  // The known solution applies only to the challenge's own code.
  if (client !== challenge.client) return [t.reached(played.length)];
  if (frame.stepStatus.solutionShown) return [t.solution(played.length)];
  const par = challenge.solution.length;
  return [t.reached(played.length), played.length > par ? t.abovePar(par) : t.atPar];
}

/** A pass that only the order of the moves explains has no protecting step. */
function protection(frame: Frame, model: RunModel, { client, challenge }: StepState): TemplateResult | typeof nothing {
  const row = model.verdict?.summary?.lucky
    ? undefined
    : sequenceOf(model).rows.find(({ role }) => role === 'protection');
  const reason = client === challenge.fixed ? localize(frame, challenge.protection) : '';
  if (!row && !reason) return nothing;
  return html`<div class="answer-note protection">
    ${row && html`<p><b class="right">${frame.t.stepMode.protectingStep}</b> ${row.from} · ${rowSummary(frame, row)} ${row.line && sourceLink(frame, row.line)}</p>`}
    <p>${inline(reason)}</p></div>`;
}
