import type { Completion, HistoryEvent } from '../../../../common/protocol/history.ts';
import { faultsByProcess, operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import { indexByTime } from '../../../../common/run-model/interval-index.ts';
import type { Operation } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { blameLastCommand } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';
import { explainMissedRenewal } from '../fencing/explain-missed-renewal.ts';
import { askedAt, type Turn, turnsAtOneServer } from '../fencing/lock-turns.ts';
import { isSlowOrLost } from '../lock-refusals.ts';

/** A holder that works this long past its lease, in ns, has really outlasted it. */
const expiryMargin = 100e6;

/**
 * Checks that a working holder keeps renewing its lease on a single server. After a fault, the holder may stop its work
 * through `lost` instead, and it is excused if too little of the lease remained for another renewal. An excused holder
 * must still stop in time, which `checkStoppedAfterLoss` requires.
 */
export function checkRenewal(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const run = runModelOf(events);
  const worksBy = operationsByProcess(run.operations, 'work', key);
  const acquiresBy = operationsByProcess(run.operations, 'acquire', key);
  const invokedBy = operationsByProcess(run.operations);
  const faultsOf = faultsByProcess(events);
  const statesBy = indexByTime(run.statesOf(key), ({ owner }) => owner);
  for (const turn of turnsAtOneServer(events, key)) {
    const { process, op, to } = turn;
    const acquire = run.operations.get(op);
    const next = acquiresBy(process).find({ from: acquire?.from }, (one) => one.op > op);
    const acquired = acquire?.completion?.time ?? to;
    const work = worksBy(process).find({ from: acquired });
    const ended = work?.completion;
    if (!work || ended?.type !== 'ok' || (next && next.from < ended.time)) continue;
    const lease = Number(acquire?.args) * 1e6;
    const faults = faultsOf(process).filter(
      { from: turn.from - lease, to: ended.time },
      (one) => one.from < ended.time && one.to > turn.from - lease,
    );
    const lastChance = to - 0.55 * lease;
    // A time skip can end a lease just after a successful renewal. That renewal does not excuse the expiration.
    const hasRenewed = ({ invoke, completion }: Operation): boolean =>
      completion?.type === 'ok' &&
      completion.time - invoke.time < lease / 3 &&
      statesBy(process).find(
        { from: invoke.time, to },
        ({ time, left }) => time + (left ?? 0) > invoke.time + 0.9 * lease,
      ) !== undefined;
    const tried = run
      .childrenOf(op)
      .some((one) => one.from > lastChance && one.from < to && isSlowOrLost(one) && !hasRenewed(one));
    const isStopped = ended.value === false;
    const inDoubtFrom = askedAt(run, turn);
    const isExcused = faults.some(
      (one) => one.to > lastChance || (one.to > inDoubtFrom && (one.from < acquired || isStopped)),
    );
    if (isExcused || tried) continue;
    if (ended.time < to + expiryMargin) {
      const sent = invokedBy(process).filter({ from: turn.from - lease, to: ended.time });
      if (!isStopped || sent.some((one) => one.service && isSlowOrLost(one, lease / 6))) continue;
      // A connection that an earlier fault broke can fail a renewal without a trace, but only one that was due.
      const renewed = statesBy(process).findLast({ to: ended.time });
      const isOverdue = renewed?.left != null && renewed.time + renewed.left - ended.time < lease / 3;
      if (isOverdue || !faultsOf(process).find({ to: ended.time })) return gaveUp(run, key, turn, ended, isOverdue);
      continue;
    }
    const sentence = text(
      `${process} was still working and could reach the server, but it lost ${key}.`,
      `${process} 仍在执行业务，也连得上服务器，却丢掉了 ${key}。`,
    );
    return violated('lost-while-working', sentence, {
      operations: [op, work.op],
      ...explainMissedRenewal(events, { write: work, turn, taken: false }),
      interval: { from: to, to: ended.time },
    });
  }
  return undefined;
}

/** @param isOverdue Whether most of the lease had passed without a renewal. */
function gaveUp(
  run: RunModel,
  key: string,
  { process, op, from }: Turn,
  stopped: Completion,
  isOverdue: boolean,
): CheckResult {
  const time = formatDuration(stopped.time);
  const early = text(
    `${process} signaled \`lost\` at ${time}. Check the watchdog's deadline, and that the watchdog of an earlier lock stops even if \`release\` runs during a renewal.`,
    `${process} 在 ${time} 触发了 \`lost\`。请检查看门狗的截止时间，并确认即使 \`release\` 发生在续租期间，上一把锁的看门狗也会停止。`,
  );
  const overdue = text(
    `${process} let its lease run down without renewing it, and signaled \`lost\` at ${time}. Check that an earlier error or lock cannot disable the watchdog.`,
    `${process} 没有续租，任由租约耗尽，然后在 ${time} 触发了 \`lost\`。请检查之前的错误或之前的锁是否会让看门狗失效。`,
  );
  const sentence = text(
    `${process} stopped its work under ${key}, although it could reach the server and no renewal had failed.`,
    `${process} 连得上服务器，也没有续租失败，却中止了 ${key} 保护的业务。`,
  );
  return violated('gave-up-its-lock', sentence, {
    cause: isOverdue ? overdue : early,
    operations: [op, stopped.op],
    ...blameLastCommand(run, op),
    interval: { from, to: stopped.time },
  });
}
