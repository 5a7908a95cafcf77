import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { indexOperations } from '../../../../common/run-model/run-queries.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { blameOperation } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';

/** A lease may be this fraction shorter or longer than requested, for example to allow for clock drift. */
const tolerance = 0.25;
const second = 1e9;

/**
 * Checks that leases are about as long as requested. They may be rounded up to whole seconds. After a fault, a late
 * command can start a lease for an earlier call, so only the first lease of such a run is checked.
 */
export function checkLeaseLength(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const run = runModelOf(events);
  const states = run.statesOf(key).filter(({ value }) => value !== null);
  const acquiresBy = operationsByProcess(run.operations, 'acquire', key);
  const byHolders = indexOperations([...run.named('work'), ...run.named('release')]);
  const checked = new Set<number>();
  for (const { owner, left, cause, time } of run.faults.length > 0 ? states.slice(0, 1) : states) {
    const acquire = acquiresBy(owner ?? '').findLast({ to: time });
    if (!acquire || left === null) continue;
    const { process, op, args, from, to = Infinity } = acquire;
    // A waiter can be handed the lock with any lease and then set its own, so only a sample after `acquire` counts.
    const hasWaited = byHolders.find({ from, to }, (one) => one.process !== process) !== undefined;
    if (hasWaited ? cause !== 'seen' || time < to : cause === 'seen') continue;
    const requested = Number(args) * 1e6;
    // The lease began at some time between the call and its first observation.
    const isShort = !checked.has(op) && time + left - from < (1 - tolerance) * requested;
    const isLong = left > Math.max((1 + tolerance) * requested, Math.ceil(requested / second) * second);
    checked.add(op);
    if (!isShort && !isLong) continue;
    const [got, wanted] = [left, requested].map((ns) => formatDuration(ns));
    const command = run.childrenOf(op).findLast((one) => one.from <= time);
    const sentence = text(
      `${process} locked ${key} with a lease of about ${got}, although the requested lease was ${wanted}.`,
      `要求的租约是 ${wanted}，${process} 给 ${key} 设置的租约却约为 ${got}。`,
    );
    return violated('wrong-lease', sentence, blameOperation(run, op, command?.op ?? op));
  }
  return undefined;
}
