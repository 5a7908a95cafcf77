/** Explains what protected a payment's notification, or why it got through only by luck. */

import { succeeded } from '../../../common/run-model/operations.ts';
import { inSameTransaction, operationOf, writtenAt } from '../../../common/run-model/row-changes.ts';
import { sqlOf } from '../../../common/run-model/sql-commands.ts';
import { analyzeCommand, type Statement } from '../../../common/sql/analyze.ts';
import { statementPhrase } from '../../../common/sql/predicates.ts';
import { counted, type Text, text } from '../../../common/text/text.ts';
import type { CheckedRun, Rule } from '../../../course/summarize-run.ts';
import { faultOn, faultSentence } from '../../../course/workloads/messaging/summaries/faults.ts';
import { firstSkippedWrite, firstWriteTo } from '../../../course/workloads/summaries/guarding-writes.ts';
import { receiver, sender } from '../harness.ts';
import { attemptsOf } from '../retry-checker.ts';
import { failureOf, type PaymentTrace } from './payment-traces.ts';

type PaymentRule = Rule<CheckedRun, PaymentTrace>;

const reconciled: PaymentRule = (run, { appliedBy, attempts, queries, updates, row }) => {
  const [[first], update] = [attempts, updates.at(-1)];
  const query = update && queries.findLast(({ invoke }) => invoke.time < writtenAt(update));
  if (appliedBy?.invoke.operation !== 'reconcile' || !query) return undefined;
  const failure = first && !attempts.some(succeeded) ? failureOf(run, first) : undefined;
  const gaveUp = text(
    `${sender} stopped after ${counted(attempts.length, 'attempt')}.`,
    `${sender} 发了 ${attempts.length} 次后停止。`,
  );
  const queried = text(
    `${receiver} caught up by querying the payment's state (reconciliation).`,
    `${receiver} 主动查询付款状态（对账），补上了这次变更。`,
  );
  return { reason: [failure, failure && gaveUp, queried], decisive: query, evidence: [row, first, update] };
};

const staleIgnored: PaymentRule = (run, { id, status, calls, attempts, updates, shipments }) => {
  const refund = updates.at(-1);
  if (status !== 'refunded' || !refund) return undefined;
  const shippedBy = shipments[0] && operationOf(run.model.operations, shipments[0]);
  for (const call of attemptsOf(calls, id, 'paid')) {
    const handler = run.model.childrenOf(call)[0];
    if (handler?.completion?.type !== 'ok' || handler === shippedBy) continue;
    const statement = run.model.childrenOf(handler).find((one) => analyzeCommand(one.invoke).step !== 'begin');
    if ((statement ?? handler).invoke.time < writtenAt(refund)) continue;
    const ignored = text(
      `A delayed \`paid\` notification was processed after the newer \`refunded\` one. ${receiver} recognized it as outdated and left the order unchanged.`,
      `迟到的 \`paid\` 通知在更新的 \`refunded\` 通知之后才处理。${receiver} 认出它已过时，没有改动订单。`,
    );
    const fault = faultOn(run.model.faults, receiver, handler.invoke.time, handler.completion.time);
    const decisive = firstSkippedWrite(run.model.childrenOf(handler)) ?? handler.completion;
    return { reason: ignored, decisive, evidence: [call, fault, attempts[0], refund, handler.completion] };
  }
  return undefined;
};

const unacknowledged: PaymentRule = (run, { attempts, appliedBy, updates, stored }) => {
  const [first, ...retries] = attempts;
  if (!first?.completion || succeeded(first) || !appliedBy) return undefined;
  const sentence = failureOf(run, first);
  const evidence = [first, first.completion, updates.at(-1)];
  if (retries.length === 0 && stored.length === 0) {
    const luck = text(
      `${sender} never retried, and its only attempt happened to arrive. If the request had been lost, the order would have missed the update.`,
      `${sender} 没有重试，唯一的一次通知碰巧送到了。如果丢的是请求，订单就不会更新。`,
    );
    const missing = [{ from: sender, to: receiver, label: text('retry', '重试'), after: first.completion.index }];
    return { lucky: true, reason: [sentence, luck], decisive: first.completion, evidence, missing };
  }
  const applied = retries.find(({ invoke }) => invoke.op === appliedBy.invoke.parent);
  const retry = applied ?? retries.find(succeeded);
  const result = applied
    ? text(`${sender} retried until it got through.`, `${sender} 不断重试，直到通知送达。`)
    : text(
        `${sender} retried. ${receiver} is idempotent, so it acknowledged the duplicate without applying it again.`,
        `${sender} 重试了。${receiver} 是幂等的，只确认了重复通知，没有再处理一遍。`,
      );
  const guard = applied ? undefined : firstSkippedWrite(run.model.childrenOf(run.model.childrenOf(retry)[0]));
  return retry && { reason: [sentence, result], decisive: guard ?? retry, evidence: [...evidence, retry] };
};

const sentAfterRestart: PaymentRule = (run, { row, stored, attempts: [first], updates }) => {
  const saved = stored.find((state) => inSameTransaction(state, row));
  const fault = first && faultOn(run.model.faults, sender, writtenAt(row), first.invoke.time);
  if (!saved || !first || fault?.fault !== 'kill') return undefined;
  const survived = text(
    "The notification was stored in the payment's transaction, so it was sent after the restart.",
    '通知已和付款在同一个事务里保存，所以重启后照样发了出去。',
  );
  return {
    reason: [faultSentence(fault, text('before notifying', '发出通知之前')), survived],
    decisive: firstWriteTo('notification', run.model.childrenOf(operationOf(run.model.operations, saved))) ?? first,
    evidence: [row, saved, fault, first, updates.at(-1)],
  };
};

const firstAttempt: PaymentRule = (run, { row, stored, attempts: [first], updates }) => {
  if (!first || !succeeded(first)) return undefined;
  const arrived = text('The notification was acknowledged on the first attempt.', '通知第一次发送就得到了确认。');
  const request = operationOf(run.model.operations, row);
  const writes = run.model.childrenOf(request).filter((one) => sqlOf(one)?.writes.length);
  const lucky =
    stored.length > 0
      ? !stored.some((state) => inSameTransaction(state, row))
      : writes.length === 1 && first.invoke.parent === request?.invoke.op;
  const risk = text(
    "It was not stored in the payment's transaction, so a crash right after the payment would have lost it.",
    '但通知没有和付款在同一个事务里保存，如果付款后立刻崩溃，通知就丢了。',
  );
  return { lucky, reason: [arrived, lucky ? risk : undefined], decisive: updates.at(-1), evidence: [row, first] };
};

/** Describes the risk if the receiver shipped an order without reading any state or making any write conditional. */
export function unguardedShipment(run: CheckedRun, { appliedBy, status, attempts }: PaymentTrace): Text | undefined {
  if (!appliedBy || status !== 'paid') return undefined;
  const statements = run.model.childrenOf(appliedBy).flatMap((one) => sqlOf(one)?.statements);
  const isPlain = (sql: Statement): boolean =>
    ['BEGIN', 'COMMIT', 'UPDATE orders', 'INSERT INTO shipment'].includes(statementPhrase(sql)) &&
    !sql.words.some((word) => ['WITH', 'AND', 'SELECT', 'CONFLICT', 'RETURNING'].includes(word));
  if (!statements.every((sql) => sql && isPlain(sql)) || !statements.some((sql) => sql?.table === 'shipment'))
    return undefined;
  const handled = attempts.filter((call) => run.model.childrenOf(call)[0]?.completion?.type === 'ok').length;
  return handled > 1
    ? text(
        'It stores no record of this, so a duplicate after a restart would ship again.',
        '但它没有把处理记录存入数据库，重启后再收到重复通知就会再发一次货。',
      )
    : text(
        `But ${receiver} has no duplicate check in its database: a retry after the shipment could have shipped again.`,
        `但 ${receiver} 没有在数据库里去重：如果发货之后再来一次重试，就可能重复发货。`,
      );
}

/** The rules for a passing run, most notable first. */
export const passRules: PaymentRule[] = [reconciled, staleIgnored, unacknowledged, sentAfterRestart, firstAttempt];
