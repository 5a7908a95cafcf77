/** Explains why an order disagrees with its payment, did not ship exactly once, or was notified too often. */

import type { ServerState } from '../../../common/protocol/history.ts';
import type { RunOperation } from '../../../common/run-model/model-types.ts';
import { type Operation, succeeded } from '../../../common/run-model/operations.ts';
import { inSameTransaction, operationOf, writtenAt } from '../../../common/run-model/row-changes.ts';
import { sqlOf } from '../../../common/run-model/sql-commands.ts';
import type { Text } from '../../../common/text/text.ts';
import { text } from '../../../common/text/text.ts';
import type { CheckedRun, Explanation } from '../../../course/summarize-run.ts';
import { faultOn, faultSentence } from '../../../course/workloads/messaging/summaries/faults.ts';
import { receiver, sender } from '../harness.ts';
import { orderIn } from '../tables.ts';
import { failureOf, type PaymentTrace } from './payment-traces.ts';

export function explainDisagreement(run: CheckedRun, payment: PaymentTrace): Explanation {
  const { id, row, status, updates, attempts, queries } = payment;
  if (updates.some((state) => orderIn(state)?.status === status)) return explainOverwrite(run, payment);
  const [first, last] = [attempts[0], attempts.at(-1)];
  if (!first || !last) return explainUnsent(run, payment);
  const failure = succeeded(first) ? undefined : failureOf(run, first);
  const acknowledged = attempts.find(succeeded);
  const decisive = (acknowledged ?? last).completion ?? last.invoke;
  const events = { decisive, evidence: [row, first, ...(failure?.evidence ?? [])] };
  if (acknowledged) {
    const ignored = text(
      `${receiver} acknowledged ${failure ? 'a retry' : 'the notification'} without updating the order, so ${sender} stopped sending it.`,
      `${receiver} 没有更新订单就确认了${failure ? '重发的' : ''}通知，${sender} 便不再发送。`,
    );
    return { ...events, reason: [failure, ignored], ...blameHandler(run, attempts, acknowledged) };
  }
  if (!last.completion && !run.model.exitAfter(last.invoke)) {
    const reason = text(
      `${sender}'s notification was still in flight when the run ended. Store it as a pending row until it is acknowledged.`,
      `运行结束时，${sender} 的通知还在途中。通知得到确认之前，应当保存为一行 pending 记录。`,
    );
    return { ...events, reason };
  }
  const gaveUp = text(
    `${sender} ${attempts.length === 1 ? 'never retried' : `stopped after ${attempts.length} attempts`}`,
    `${sender} 发了 ${attempts.length} 次就不再重试`,
  );
  if (queries.some(({ invoke }) => invoke.time > writtenAt(row)))
    return { ...events, reason: [failure, text(`${gaveUp.en}.`, `${gaveUp['zh-cn']}。`)] };
  const stopped = text(
    `${gaveUp.en}, and ${receiver} never queried the payment's state to catch up.`,
    `${gaveUp['zh-cn']}，${receiver} 也没有主动查询付款状态。`,
  );
  const reconcile = run.model.named('reconcile').find(({ from }) => from > decisive.time);
  const missing = reconcile
    ? { from: receiver, to: sender, label: text(`query ${id}`, `查询 ${id}`), after: reconcile.invoke.index }
    : { from: sender, to: receiver, label: text('retry', '重试'), after: decisive.index };
  const advice = text(
    'The sender may give up after a few attempts, so `reconcile` must query every order that may have missed an update.',
    '发送方重试几次后可以放弃，所以 `reconcile` 必须查询每一笔可能漏掉更新的订单。',
  );
  const blamed = reconcile &&
    attempts.length > 1 && { culprit: run.model.childrenOf(reconcile)[0] ?? reconcile, advice };
  return { ...events, reason: [failure, stopped], missing: [missing], ...blamed };
}

/** Blames the receiver's last statement. If it only ever read, the condition after that statement is the mistake. */
function blameHandler(
  { model }: CheckedRun,
  attempts: readonly Operation[],
  acknowledged: Operation,
): Partial<Explanation> {
  const statementsOf = (call: Operation): RunOperation[] =>
    model.childrenOf(model.childrenOf(call)[0]).filter((one) => !sqlOf(one)?.step);
  const culprit = statementsOf(acknowledged).at(-1);
  const onlyRead = attempts.flatMap(statementsOf).every((one) => sqlOf(one)?.verb === 'SELECT' && succeeded(one));
  const advice = text(
    'The sender does not retry an acknowledged notification. Check the condition after this query: apply the notification, or fail so that it is sent again.',
    '通知一旦被确认，发送方就不再重试。请检查这条查询之后的条件：要么处理这条通知，要么报错让它重发。',
  );
  return { culprit: culprit ?? acknowledged, advice: culprit && onlyRead ? advice : undefined };
}

function explainOverwrite(run: CheckedRun, payment: PaymentTrace): Explanation {
  const { updates, appliedBy, attempts, shipments, status, recorded } = payment;
  const [correct, decisive] = updates.slice(-2);
  if (appliedBy?.invoke.operation !== 'notify' || status !== 'refunded' || recorded !== 'paid') {
    const reason = text(
      `${receiver} had already marked the order as \`${status}\`, and then overwrote that with the outdated \`${recorded}\`.`,
      `${receiver} 已经把订单记为 \`${status}\`，随后却用过时的 \`${recorded}\` 覆盖了它。`,
    );
    return { reason, decisive, evidence: [correct] };
  }
  const fault = faultOn(run.model.faults, receiver, appliedBy.invoke.time, appliedBy.completion?.time);
  const late = text(
    `A delayed \`paid\` notification was processed after the newer \`refunded\` one. ${receiver} did not reject the older version, so it overwrote the refund.`,
    `迟到的 \`paid\` 通知在更新的 \`refunded\` 通知之后才处理。${receiver} 没有拒绝旧版本，把退款状态覆盖了。`,
  );
  const evidence = [run.model.parentOf(appliedBy), fault, attempts[0], correct, shipments.at(-1)];
  const advice = text(
    'Apply a notification only if its version is newer than the stored one, and check that in the statement that updates the order.',
    '只有通知的版本比已保存的更新时才处理它，并在更新订单的那条语句里做这项检查。',
  );
  return { reason: late, advice, decisive, evidence };
}

function explainUnsent(run: CheckedRun, { row, stored, status, calls }: PaymentTrace): Explanation {
  const fault = faultOn(
    run.model.faults,
    sender,
    writtenAt(row),
    operationOf(run.model.operations, row)?.completion?.time,
  );
  const decisive = fault ?? row;
  // The exercise does not prescribe the notification's format, so a call may carry the state in another form.
  if (calls.some(({ invoke }) => invoke.time > writtenAt(row))) return { decisive, evidence: [row] };
  const cause = stored.some((state) => inSameTransaction(state, row))
    ? text('The notification was stored, but never sent.', '通知已经保存，却一直没有发出。')
    : text(
        `No notification was stored in the payment's transaction, and none was ever sent to ${receiver}.`,
        `通知没有和付款在同一个事务里保存，之后也一直没有发给 ${receiver}。`,
      );
  return {
    reason: [faultSentence(fault, text('after saving the payment', '写入付款之后')), cause],
    decisive,
    evidence: [row],
    missing: [{ from: sender, to: receiver, label: text(`notify ${status}`, `通知 ${status}`), after: decisive.index }],
  };
}

export function explainDuplicate(run: CheckedRun, { shipments: [first, second], calls }: PaymentTrace): Explanation {
  const [original, repeat] = [first, second].map((state) => {
    const handler = state && operationOf(run.model.operations, state);
    return handler && calls.find(({ invoke }) => invoke.op === handler.invoke.parent);
  });
  const evidence = [original, first, repeat];
  if (!original || !repeat || original.invoke.time >= repeat.invoke.time || succeeded(original))
    return { reason: second && describeRepeat(run, second), decisive: second, evidence };
  const retried = text(
    `${sender} retried, and ${receiver}, which is not idempotent, treated the duplicate as a new payment.`,
    `${sender} 重试了，而 ${receiver} 不幂等，把重复通知当成了新的付款。`,
  );
  return {
    reason: [failureOf(run, original), retried],
    decisive: second,
    evidence: [...evidence, original.completion],
  };
}

function describeRepeat({ model }: CheckedRun, shipment: ServerState): Text {
  return operationOf(model.operations, shipment)?.invoke.operation === 'reconcile'
    ? text(
        `During reconciliation, ${receiver} reapplied a payment that it had already processed.`,
        `${receiver} 主动查询时，把已经处理过的付款又处理了一遍。`,
      )
    : text(
        `The notification was delivered again, and ${receiver} did not recognize it as a duplicate.`,
        `同一条通知又来了一次，${receiver} 当成了新的。`,
      );
}

export function explainUnshipped(run: CheckedRun, { row, updates, appliedBy, attempts }: PaymentTrace): Explanation {
  const fault = appliedBy && faultOn(run.model.faults, receiver, appliedBy.invoke.time, appliedBy.completion?.time);
  const cause = text(
    'The order was marked as paid in a transaction that did not include the shipment, and nothing added the shipment later.',
    '把订单记为已付款的那个事务里没有发货记录，之后也没有补上。',
  );
  const decisive = updates.at(-1);
  const culprit = decisive && run.model.writeOf(decisive);
  return { reason: [faultSentence(fault), cause], culprit, decisive, evidence: [row, attempts.at(-1)] };
}

/** @param attempts the calls that carried one notification */
export function explainRetries(run: CheckedRun, attempts: readonly Operation[]): Explanation {
  const [first] = attempts;
  const failure = first && !succeeded(first) ? failureOf(run, first) : undefined;
  const policy =
    run.verdict.name === 'no-backoff'
      ? text(
          'The retry intervals did not grow, so a struggling receiver would get no time to recover.',
          '重试间隔没有逐次变长，接收方得不到恢复的时间。',
        )
      : text(
          `${sender} kept retrying past the limit. It should give up and let ${receiver} query the payment later.`,
          `${sender} 超过次数上限仍在重试。它应该放弃，让 ${receiver} 之后主动查询。`,
        );
  return { reason: [failure, policy], decisive: attempts.at(-1), evidence: [first] };
}
