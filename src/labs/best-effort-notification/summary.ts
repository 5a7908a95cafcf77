/** States what a run meant for a customer's payment, order and shipment. */

import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { formatTimes } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type CheckedRun, type Explanation, firstMatch, type Summarizer } from '../../course/summarize-run.ts';
import { compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { orderName } from '../../course/workloads/summaries/customer-orders.ts';
import { maxAttempts } from './retry-checker.ts';
import { explainDisagreement, explainDuplicate, explainRetries, explainUnshipped } from './summaries/failures.ts';
import { passRules, unguardedShipment } from './summaries/passes.ts';
import { type PaymentTrace, paymentsOf } from './summaries/payment-traces.ts';
import { orderIn, statusLabel } from './tables.ts';

export const summarize: Summarizer = (run) => {
  const { name, outcome } = run.verdict;
  const payments = paymentsOf(run);
  if (name === 'never-gives-up' || name === 'no-backoff') return firstMatch(run, [summarizeRetries], payments);
  const found = firstMatch(run, outcome === 'holds' ? passRules : [explainFailure], payments);
  if (!found) return undefined;
  const risk = outcome === 'holds' && !found.lucky && unguardedShipment(run, found.subject);
  return summarizePayment(found.subject, risk ? { ...found, lucky: true, reason: [found.reason, risk].flat() } : found);
};

/** Returns undefined unless the verdict is about this payment. */
function explainFailure(run: CheckedRun, payment: PaymentTrace): Explanation | undefined {
  const { name, ids } = run.verdict;
  if (!ids?.includes(payment.id)) return undefined;
  if (name === 'services-disagree') return explainDisagreement(run, payment);
  if (name === 'missing-effect') return explainUnshipped(run, payment);
  return name === 'duplicate-effect' ? explainDuplicate(run, payment) : undefined;
}

function summarizePayment(payment: PaymentTrace, explanation: Explanation): Explanation {
  const { id, status, recorded, shipments, updates } = payment;
  const refund = updates.find((state) => orderIn(state)?.status === 'refunded');
  // An order may ship once before the receiver learns of its refund.
  const isDue = status === 'paid' || shipments.some(({ index }) => !refund || index < refund.index);
  const label = text(`Status of ${id}`, `${id} 的状态`);
  const values = [
    paymentValue(payment),
    compared(label, statusLabel('placed'), statusLabel(recorded), statusLabel(status), recorded !== status),
    compared(text(`Shipments for ${id}`, `${id} 发货次数`), 0, shipments.length, isDue ? 1 : 0),
  ];
  return { ...explanation, consequence: consequenceOf(payment, explanation), values };
}

function paymentValue({ id, status }: PaymentTrace): ComparedValue {
  return compared(text(`Payment for ${id}`, `${id} 的付款`), none, statusLabel(status), statusLabel(status), false);
}

function consequenceOf(payment: PaymentTrace, { lucky }: Explanation): Text {
  const { status, recorded, shipments } = payment;
  const { en, 'zh-cn': zh } = orderName(payment);
  if (status !== recorded) {
    return text(
      `${en} was ${status}, but the shop shows it as ${recorded === 'placed' ? 'unpaid' : recorded}.`,
      `${zh} ${statusLabel(status)['zh-cn']}，订单却显示${statusLabel(recorded)['zh-cn']}。`,
    );
  }
  if (shipments.length > 1)
    return text(
      `${en} was paid once but shipped ${formatTimes(shipments.length)}.`,
      `${zh} 只付了一次款，却发了 ${shipments.length} 次货。`,
    );
  if (status === 'paid' && shipments.length === 0)
    return text(`${en} was paid but never shipped.`, `${zh} 已付款，却一直没有发货。`);
  const end = lucky ? text(', but only by luck.', '，但只是侥幸。') : text('.', '。');
  return status === 'paid'
    ? text(`${en} was marked as paid and shipped once${end.en}`, `${zh} 已记为已付款，只发了一次货${end['zh-cn']}`)
    : text(`${en} was correctly marked as refunded${end.en}`, `${zh} 正确地记为已退款${end['zh-cn']}`);
}

function summarizeRetries(run: CheckedRun, payment: PaymentTrace): Explanation | undefined {
  const last = payment.calls.find(({ invoke }) => invoke.time === run.verdict.interval?.to);
  if (!last) return undefined;
  const attempts = payment.calls.filter(({ args }) => JSON.stringify(args) === JSON.stringify(last.args));
  const count = attempts.length;
  const limit = text(`at most ${maxAttempts}`, `最多 ${maxAttempts}`);
  const isEndless = count > maxAttempts;
  const [constant, growing] = [text('not growing', '没有变长'), text('growing', '逐次变长')];
  const values = [
    paymentValue(payment),
    compared(text('Notification attempts', '通知次数'), 0, count, limit, isEndless),
    isEndless ? undefined : compared(text('Retry intervals', '重试间隔'), none, constant, growing),
  ];
  const { en, 'zh-cn': zh } = orderName(payment);
  const consequence = text(
    `One notification for ${en} was sent ${count} times without ${isEndless ? 'giving up' : 'backoff'}.`,
    `${zh} 的同一条通知发了 ${count} 次，${isEndless ? '仍不放弃' : '没有退避'}。`,
  );
  return { consequence, ...explainRetries(run, attempts), values };
}
