import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { successfulAcquires } from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { blameOperation } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';

/** A lease may be this fraction shorter or longer than requested, for example to allow for clock drift. */
const tolerance = 0.25;
const second = 1e9;

/**
 * Checks that the first lease of a run is about as long as requested. It may be rounded up to whole seconds. Later
 * leases are not checked, because a holder can hand the lock over with a lease of its own choosing.
 */
export function checkLeaseLength(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const run = runModelOf(events);
  const first = run.statesOf(key).find(({ value }) => value !== null);
  const acquire = successfulAcquires(run.operations, key).find(({ process }) => process === first?.owner)?.invoke;
  if (first?.left == null || first.cause !== 'set' || !acquire || first.time < acquire.time) return undefined;
  const requested = Number(acquire.value) * 1e6;
  // The lease began at some time between the call and the observation.
  const [least, most] = [first.left, first.time + first.left - acquire.time];
  const isShort = most < (1 - tolerance) * requested;
  const isLong = least > Math.max((1 + tolerance) * requested, Math.ceil(requested / second) * second);
  if (!isShort && !isLong) return undefined;
  const { process, op } = acquire;
  const [got, wanted] = [first.left, requested].map((ns) => formatDuration(ns));
  const command = run.childrenOf(op).findLast(({ from }) => from <= first.time);
  const sentence = text(
    `${process} locked ${key} with a lease of about ${got}, although the requested lease was ${wanted}.`,
    `要求的租约是 ${wanted}，${process} 给 ${key} 设置的租约却约为 ${got}。`,
  );
  return violated('wrong-lease', sentence, blameOperation(run, op, command?.op ?? op));
}
