/** Builds the steps for a lock client's `release` and `write` calls. */
import { lockEffect } from '../model/lock-effects.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Operation } from '../model/run-types.ts';
import { lockStrings } from './lock-strings.ts';
import { type StoryEvent, weights } from './story-event.ts';

export function releaseBeat(model: RunModel, release: Operation): StoryEvent[] {
  const { op, process, from, to, reply, outcome } = release;
  if (outcome !== 'ok' || to === undefined) return [];
  const effect = lockEffect(model, release);
  const late = { time: to, weight: weights.follows + 0.5, who: [process], ops: [op] };
  if (effect?.kind === 'deleted-nothing')
    return [{ ...late, describe: (t) => t.say(lockStrings.deletesNothing(process)) }];
  // In a failed run, the blamed command has its own step.
  if (effect?.kind === 'deleted-other' && model.verdict?.outcome === 'holds')
    return [{ ...late, describe: (t) => t.say(lockStrings.deletesOther(process, effect.owner)) }];
  if (reply === false) return [{ ...late, describe: (t) => t.findsItLost(process) }];
  const isIncomplete = ['not-released', 'votes-left-by-release'].includes(model.verdict?.name ?? '');
  if (isIncomplete && model.verdict?.operations.includes(op))
    return [{ ...late, describe: (t) => t.say(lockStrings.leavesKey(process)) }];
  return [{ ...late, time: from, weight: weights.fills + 1, describe: (t) => t.givesBack(process) }];
}

/**
 * Returns the step for a write in the critical section. The step distinguishes three outcomes: the store accepted the
 * write, the store rejected it, or the client never sent it.
 */
export function writeBeat(model: RunModel, write: Operation): StoryEvent[] {
  const { op, process, to, outcome, reply } = write;
  if (to === undefined || outcome !== 'ok') return [];
  const weight = reply === false ? weights.proof : weights.next;
  const common = { time: takenAt(model, op) ?? to, who: [process], ops: [op], weight };
  const isCited = model.verdict?.outcome === 'violated' && model.verdict.operations.includes(op);
  if (isCited && model.verdict?.name === 'false-success')
    return [{ ...common, describe: (t) => t.say(lockStrings.claimsWrite(process)) }];
  if (reply !== false) {
    const { outcome: runOutcome, operations = [] } = model.verdict ?? {};
    const [before, ...rest] = operations.filter((other) => other !== op).map((other) => model.operations.get(other));
    const isOver =
      runOutcome === 'violated' && operations.at(-1) === op && before?.name === 'write' && rest.length === 0;
    return [{ ...common, describe: (t) => (isOver ? t.writesOver(process, before.process) : t.writes(process)) }];
  }
  const sent = lockEffect(model, write)?.kind === 'write-rejected';
  if (isCited && !sent) return [{ ...common, describe: (t) => t.say(lockStrings.skipsWrite(process)) }];
  return [{ ...common, describe: (t) => (sent ? t.storeRefuses(process) : t.isWithheld(process)) }];
}

/**
 * Returns the time when the write `op` was observed in the store, in nanoseconds. This time is known only for the two
 * writes cited by a `stale-write` verdict. Returns undefined for any other write.
 */
function takenAt({ verdict }: RunModel, op: number): number | undefined {
  if (verdict?.name !== 'stale-write' || !verdict.interval) return undefined;
  const { operations, interval } = verdict;
  return [interval.from, interval.to][operations.indexOf(op)];
}
