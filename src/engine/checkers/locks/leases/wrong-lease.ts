import { formatDuration } from '../../../../common/protocol/duration.ts';
import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { text } from '../../../../common/protocol/text.ts';
import { childrenOf, operationsOf, statesOf, successfulAcquires } from '../../../../common/run-model/operations.ts';
import { blame } from '../../core/blame.ts';
import type { CheckResult } from '../../core/check-result.ts';

/** A lease may be this fraction shorter or longer than requested, for example to allow for clock drift. */
const tolerance = 0.25;
const second = 1e9;

/**
 * Checks that the first lease of a run is about as long as requested. It may be rounded up to whole seconds. Later
 * leases are not checked, because a holder can hand the lock over with a lease of its own choosing.
 */
export function checkLeaseLength(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const operations = operationsOf(events);
  const first = statesOf(events, key).find(({ value }) => value !== null);
  const acquire = successfulAcquires(operations, key).find(({ invoke }) => invoke.process === first?.owner)?.invoke;
  if (first?.left == null || first.cause !== 'set' || !acquire || first.time < acquire.time) return undefined;
  const requested = Number(acquire.value) * 1e6;
  // The lease began at some time between the call and the observation.
  const [least, most] = [first.left, first.time + first.left - acquire.time];
  const isShort = most < (1 - tolerance) * requested;
  const isLong = least > Math.max((1 + tolerance) * requested, Math.ceil(requested / second) * second);
  if (!isShort && !isLong) return undefined;
  const { process, op } = acquire;
  const [got, wanted] = [first.left, requested].map((ns) => formatDuration(ns));
  const command = childrenOf(operations, op).findLast(({ invoke }) => invoke.time <= first.time);
  return {
    outcome: 'violated',
    name: 'wrong-lease',
    sentence: text(
      `${process} locked ${key} with a lease of about ${got}, although the requested lease was ${wanted}.`,
      `要求的租约是 ${wanted}，${process} 给 ${key} 设置的租约却约为 ${got}。`,
    ),
    operations: [op],
    ...blame(operations, command?.invoke.op ?? op),
  };
}
