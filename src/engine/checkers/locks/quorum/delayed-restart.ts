import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { checkExclusion } from '../exclusion/mutual-exclusion.ts';

/** How far apart the same lease may expire on different servers, in ns. */
const slack = 100e6;

/**
 * Checks mutual exclusion on `key` when a server loses all its data. If the server stayed down until the lease expired,
 * the result gives the downtime as the cause.
 */
export function checkDelayedRestart(events: readonly HistoryEvent[], key: string): CheckResult {
  const result = checkExclusion(events, key);
  if (result.outcome !== 'holds') return result;
  const run = runModelOf(events);
  const [restart] = run.faultsOf('restart-empty');
  if (!restart) return result;
  const { target } = restart;
  const gone = run.faultsOf('kill').findLast((kill) => kill.target === target && kill.from <= restart.from);
  if (!gone) return result;
  const lease = run.statesOf(key).findLast(({ value, time }) => value !== null && time <= gone.from);
  if (lease?.left == null || restart.from + slack < lease.time + lease.left) return result;
  const downtime = formatDuration(restart.from - gone.from);
  return {
    ...result,
    name: 'delayed-restart',
    sentence: text(
      `Delaying ${target}'s restart kept two clients from holding valid leases at once.`,
      `${target} 延迟重启，避免了两个客户端同时持有有效租约。`,
    ),
    cause: text(
      `${target} lost its record of the lock, but it stayed down for ${downtime}, long enough for the lease to expire.`,
      `${target} 丢失了锁的记录，但它停机了 ${downtime}，恢复时那份租约早已到期。`,
    ),
  };
}
