/** Keeps a slow machine from being mistaken for a bug: marks the outcomes that load can explain, and replays them. */

import type { HistoryEvent, Verdict } from '../../common/protocol/history.ts';
import { faultIntervalsOf } from '../../common/run-model/fault-intervals.ts';
import { text } from '../../common/text/text.ts';
import { isConfirmed, isProven, kindOf } from '../../common/verdicts/failure-kinds.ts';
import { isFailure, notReproduced, unconfirmedFailure } from '../../common/verdicts/scene-evidence.ts';
import type { Outcome } from './outcome.ts';

/** Abort reasons that mean that a scene did not go on in time. */
const delays = ['scene-stuck', 'operation-failed', 'timeout'];
const maxReplays = 2;

/** Returns whether slow processes could have caused an outcome. */
export function loadCanExplain(
  outcome: Pick<Verdict, 'outcome' | 'reason' | 'name' | 'line'>,
  events: readonly HistoryEvent[],
): boolean {
  if (!isFailure(outcome)) return outcome.outcome !== 'aborted' || delays.includes(outcome.reason ?? '');
  // The time limit for a blocked thread already excludes the time that it waited for a CPU.
  if (outcome.reason === 'hung' && outcome.line) return false;
  const kind = kindOf(outcome);
  return kind === 'exclusion' ? expiredWithoutFault(events) : kind !== 'safety' && kind !== 'conduct';
}

/** Returns whether a lease or a session ran out while no fault affected its owner. */
function expiredWithoutFault(events: readonly HistoryEvent[]): boolean {
  const owners = new Map<string, string | null>();
  return events.some((event) => {
    if (event.type !== 'state') return false;
    const key = `${event.service} ${event.key}`;
    const owner = owners.get(key);
    owners.set(key, event.owner);
    if (event.cause !== 'expired' && event.cause !== 'closeSession') return false;
    return !faultIntervalsOf(events, owner ?? '').some(({ from, to }) => from <= event.time && event.time <= to);
  });
}

/**
 * Replays a failure that its history does not prove.
 * @returns The failure if it is confirmed, the outcome of a replay that was aborted (for example, canceled or starved), or an inconclusive
 * outcome.
 */
export async function confirmFailure(first: Outcome, replay: () => Promise<Verdict>): Promise<Outcome> {
  if (!isFailure(first) || isProven(first)) return first;
  const failures: Verdict[] = [];
  for (let runs = 1; runs <= maxReplays; runs++) {
    const verdict = await replay();
    const { outcome, reason, sentence, cause } = verdict;
    if (!isFailure(verdict) && !loadCanExplain(verdict, []))
      return { outcome, reason, sentence, cause, operations: [] };
    if (isFailure(verdict)) failures.push(verdict);
    // A hang outlasts a long timeout, so one recurrence is enough even on a busy machine.
    if (isConfirmed(failures, runs) || (reason === 'hung' && first.reason === 'hung' && runs === 1)) return first;
  }
  const cause = text('Run the scene again when the machine is less busy.', '请在机器空闲一些时重新运行场景。');
  return { outcome: 'unknown', name: notReproduced, sentence: unconfirmedFailure(first), cause, operations: [] };
}
