import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import { operationsNamed, operationsOf } from '../../../../common/run-model/operations.ts';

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
  const faults = events.filter((one) => one.type === 'fault').filter(({ target }) => target === follower);
  const promoted = faults.find(({ fault }) => fault === 'promote');
  if (!promoted) return events;
  const operations = operationsOf(events);
  const releasesOf = operationsByProcess(operations, 'release', key);
  const switched = promoted.time + promotionTime;
  const ends = operationsNamed(operations, 'acquire', key)
    .filter(({ invoke }) => invoke.time < switched)
    .map(({ invoke, completion }) => {
      const end =
        completion?.type === 'ok' ? releasesOf(invoke.process).find({ from: completion.time }) : { completion };
      return end?.completion?.time ?? Number.POSITIVE_INFINITY;
    });
  const time = Math.max(switched, ...ends);
  if (!Number.isFinite(time)) return events;
  const begun = faults.filter((one) => one.phase === 'begin' && one.time < time);
  const open = begun.filter(({ id }) => !faults.some((one) => one.id === id && one.phase === 'end' && one.time < time));
  return [
    ...events.filter((one) => !(one.type === 'fault' && one.phase === 'end' && open.some(({ id }) => id === one.id))),
    ...open.map((one) => ({ ...one, phase: 'end' as const, time })),
  ].sort((a, b) => a.time - b.time);
}
