import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import { succeeded } from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';

/** The old primary can still grant the lock for this long after a promotion begins, in ns. */
const promotionTime = 500e6;

/**
 * Returns a copy of the history in which the faults on `follower` end with the last turn that the old primary may have
 * granted. A promotion lasts for the rest of the run, and would otherwise excuse every later write that is skipped.
 */
export function withSettledFailover(
  events: readonly HistoryEvent[],
  key: string,
  follower: string,
): readonly HistoryEvent[] {
  const run = runModelOf(events);
  const faults = run.faults.filter(({ target }) => target === follower);
  const promoted = faults.find(({ kind }) => kind === 'promote');
  if (!promoted) return events;
  const releasesOf = operationsByProcess(run.operations, 'release', key);
  const switched = promoted.from + promotionTime;
  const ends = run
    .named('acquire', key)
    .filter(({ from }) => from < switched)
    .map((one) => (succeeded(one) ? releasesOf(one.process).find({ from: one.to }) : one)?.to ?? Infinity);
  const time = Math.max(switched, ...ends);
  if (!Number.isFinite(time)) return events;
  const open = faults.filter(({ from, to }) => from < time && to >= time);
  return [
    ...events.filter((one) => !open.some(({ end }) => end === one)),
    ...open.map(({ begin }) => ({ ...begin, phase: 'end' as const, time })),
  ].sort((a, b) => a.time - b.time);
}
