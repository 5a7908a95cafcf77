/** The goals that lock challenges share. A schedule can delay any command, so no check here sets a deadline. */
import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { text } from '../../../common/text/text.ts';
import { type CheckResult, inconclusive, type LockChecker } from '../../../engine/checkers/core/check-result.ts';
import { checkWrites } from '../../../engine/checkers/locks/fencing/stale-writes.ts';
import { checkLockSafety } from '../../../engine/checkers/locks/lock-under-faults.ts';
import { withInferredOwners } from '../../../engine/checkers/locks/model/infer-owners.ts';
import { clients } from '../../../engine/processes/process-spec.ts';
import { type Actor, stepLease } from '../../../engine/step/step-workload.ts';
import type { Challenge } from '../../challenge.ts';
import { acquiredByA, writingActors } from './lock-actors.ts';
import { orderTables, protectedOrder } from './protected-store.ts';

type Goal = Pick<Challenge, 'processes' | 'watch' | 'before' | 'actors' | 'check' | 'goal' | 'isDecided'>;

export function twoHolders(key: string, actors: readonly Actor[]): Goal {
  return {
    processes: clients('lock', ...actors.map(({ process }) => process)),
    watch: [key],
    actors,
    check: withLockSafety(key),
    goal: ['held-by-two'],
    isDecided: () => true,
  };
}

export function staleWrite(key: string, faults: Actor['faults']): Goal {
  return {
    processes: clients('lock', 'A', 'B'),
    watch: [key, orderTables],
    before: acquiredByA(key),
    actors: writingActors(key, faults),
    check: withLockSafety(key, checkDelayedWrites),
    goal: ['stale-write'],
    isDecided: () => true,
  };
}

/** Returns a check that also requires a safe lock. If `check` has no result, only the lock's safety is reported. */
export function withLockSafety(
  key: string,
  check?: (...args: Parameters<LockChecker>) => CheckResult | undefined,
): Challenge['check'] {
  return (events) => {
    const result = check?.(withInferredOwners(events, key), key);
    if (result?.outcome === 'violated') return result;
    const safety = checkLockSafety(events, key);
    const combined = safety.outcome === 'violated' ? safety : (result ?? safety);
    return combined.outcome === 'holds' ? { ...combined, name: 'survived-the-moves' } : combined;
  };
}

/** A client may skip its write if the schedule has used up much of the lease that it timed from its request. */
function checkDelayedWrites(events: readonly HistoryEvent[], key: string): CheckResult {
  const result = checkWrites(events, key, protectedOrder);
  if (result.name !== 'held-and-wrote-nothing') return result;
  const [acquire, write] = result.operations.map((op) => runModelOf(events).operations.get(op));
  if (!acquire || !write || (write.to ?? write.from) - acquire.from < (stepLease / 2) * 1e6) return result;
  const sentence = text(
    `${write.process} wrote nothing, possibly because it considered its lease expired after the long wait.`,
    `${write.process} 没有写入，可能是因为等待太久，它认为自己的租约已经过期。`,
  );
  return inconclusive('nothing-written', sentence, result.operations);
}
