/** Summarizes runs in which the consumer gave up on a message, and leaves other runs to the shared rules. */

import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { counted, text } from '../../common/text/text.ts';
import type { Explanation, Summarizer } from '../../course/summarize-run.ts';
import { consumer, type TracedRun, traceOrders } from '../../course/workloads/messaging/summaries/order-traces.ts';
import { summarizeOrders } from '../../course/workloads/messaging/summaries/summarize-orders.ts';
import { compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { orderName } from '../../course/workloads/summaries/customer-orders.ts';
import { describeResolution, type FailedOrder, failedOrders, isResolved } from './compensation-checker.ts';

export const summarize: Summarizer = (checked) => {
  const run = traceOrders(checked);
  const failed = failedOrders(run.model);
  return failed.length > 0 ? summarizeFailures(run, failed) : summarizeOrders(run, 'message-broker');
};

function summarizeFailures(run: TracedRun, failed: readonly FailedOrder[]): Explanation | undefined {
  const { verdict } = run;
  const subject = failed.find(({ id }) => verdict.ids?.includes(id)) ?? failed[0];
  const order = run.orders.find(({ id }) => id === subject?.id);
  if (!subject || !order) return undefined;
  const { deadLetter, notices, refunds, status } = subject;
  const { en, 'zh-cn': zh } = orderName(order);
  const gaveUp = text(
    `${consumer} could not deduct stock for \`${order.item}\`, gave up, and reported the failure to the producer.`,
    `${consumer} 无法为 \`${order.item}\` 扣库存，于是放弃重试，并把失败通知给生产者。`,
  );
  const evidence = [order.row, deadLetter, ...notices, ...refunds, ...failed.map(({ alert }) => alert)];
  const values = failed.map(outcomeOf);
  if (verdict.outcome === 'holds') {
    const consequence = text(
      'Each order that could not be filled was refunded once or reported to an operator.',
      '无法履行的订单，要么恰好退款一次，要么已告警转人工处理。',
    );
    const reason = [gaveUp, ...failed.map(describeResolution)];
    return { consequence, reason, decisive: refunds[0] ?? subject.alert, evidence, values };
  }
  if (refunds.length > 1) {
    const repeated = text('A repeated notice caused another refund.', '重复的通知又触发了一次退款。');
    return { reason: [gaveUp, notices[1] && repeated], decisive: refunds[1], evidence, values };
  }
  const consequence = text(
    `${en} cannot be filled, but it was left \`${status}\` and no operator was alerted.`,
    `${zh} 无法履行，却停留在 \`${status}\` 状态，也没有告警。`,
  );
  return { consequence, reason: [gaveUp, verdict.cause], decisive: notices.at(-1) ?? deadLetter, evidence, values };
}

function outcomeOf(order: FailedOrder): ComparedValue {
  const { id, status, refunds, alert } = order;
  const alerted = alert ? text(', alert raised', '，已告警') : text('', '');
  const outcome = text(
    `${status}, ${counted(refunds.length, 'refund')}${alerted.en}`,
    `${status}，退款 ${refunds.length} 次${alerted['zh-cn']}`,
  );
  const expected = text('canceled with 1 refund, or an alert', '取消并退款 1 次，或者告警');
  return compared(id, none, outcome, expected, refunds.length > 1 || !isResolved(order));
}
