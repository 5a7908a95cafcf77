/** Turns the most important rows of a run's sequence diagram into its list of steps. */
import { type Text, text } from '../../src/common/text/text.ts';
import { spansServices } from '../model/http-calls.ts';
import type { RunModel } from '../model/run-model.ts';
import { listOf, phrase, withColon } from '../sequence/model/phrases.ts';
import { sequenceOf } from '../sequence/model/sequence.ts';
import { essential, type SequenceRow } from '../sequence/model/sequence-types.ts';
import { statusLabels, strings } from '../sequence/strings.ts';
import type { StoryStep } from './story-event.ts';

const maxSteps = 5;
/** A timeout, a compensation and a late arrival take more steps to tell. */
const maxStepsWithCalls = 8;
/** A step lists only as many changes as fit in this many characters. */
const maxLength = 105;

function rankOf({ isHttp, role, kind, status, changes, priority }: SequenceRow): number {
  if (priority < essential) return priority;
  if (role) return priority + 5;
  if (kind === 'fault' || kind === 'missing') return priority + 3;
  if (isHttp && kind !== 'response') return priority + (status === 'ok' ? 2.5 : 3);
  return priority + (status !== 'ok' && status !== 'pending' ? 2 : Math.min(changes.length, 1));
}

export function sequenceSteps(model: RunModel): StoryStep[] {
  const all = sequenceOf(model).rows;
  const rows = all
    .filter(({ kind, role, priority }) => priority > 0 && (kind !== 'recovery' || role))
    .sort((a, b) => rankOf(b) - rankOf(a) || b.time - a.time)
    .slice(0, spansServices(model) ? maxStepsWithCalls : maxSteps)
    .sort((a, b) => a.time - b.time);
  // A measurement only repeats one operation, so it has no steps unless the verdict points to an event.
  const isRoutine =
    rows.length < 2 ||
    (model.verdict?.figures !== undefined && new Set(all.map(({ requestId }) => requestId)).size > maxSteps);
  if (isRoutine && rows.every(({ priority }) => priority < essential)) return [];
  const cause = rows.find(({ role }) => role === 'cause') ?? rows.find(({ role }) => role === 'damage');
  return rows.map((row) => ({
    time: row.time,
    seen: row.time,
    isCause: row === cause,
    line: row === cause ? model.verdict?.line : undefined,
    did: row.line,
    who: row.involved,
    about: row.requestId,
    describe: (t) => t.localize(stepText(row)),
  }));
}

function stepText({ isHttp, kind, from, to, label, reply, status, changes, count }: SequenceRow): Text {
  const route = strings.route(from, to);
  if (kind === 'missing') return withColon(route, strings.neverSent(label));
  const result = reply ?? (kind === 'message' ? statusLabels[status] : undefined);
  const action = withColon(route, phrase(label, count > 1 && `×${count}`, result && '→', result));
  for (let shown = changes.length; shown > 0; shown--) {
    const list = listOf(changes.slice(0, shown).map((change) => change.text));
    const full = text(`${action.en} (${list.en})`, `${action['zh-cn']}（${list['zh-cn']}）`);
    if (full.en.length <= maxLength || isHttp) return full;
  }
  return action;
}
