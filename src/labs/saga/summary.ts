/** Summarizes a saga run in terms of orders, balances and stock. */

import { formatMoney } from '../../common/protocol/money.ts';
import type { ComparedValue, RunSummary } from '../../common/protocol/run-summary.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { childrenOf } from '../../common/run-model/operations.ts';
import type { Summarizer } from '../../course/summarize-run.ts';
import { isPaid, isPlaced, numberIn, type Order, statusOf } from '../../course/workloads/orders/summary/order-run.ts';
import {
  buildSummary,
  checkerFinding,
  citedOrder,
  correctPayments,
  firstFinding,
  wrongResponse,
} from '../../course/workloads/orders/summary/order-summary.ts';
import {
  balanceRow,
  type OutcomeNames,
  orderTable,
  pending,
} from '../../course/workloads/orders/summary/order-values.ts';
import { compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { joinSentences } from '../../engine/checkers/core/message-formatting.ts';
import { anomaliesOf } from '../../engine/checkers/transactions/saga-isolation.ts';
import { isolation } from './checker.ts';
import { failureRules } from './summary/failures.ts';
import { protections } from './summary/protections.ts';
import { readSagaRun, refusalOf, reserve, type SagaRun } from './summary/saga-run.ts';

const names: OutcomeNames = { done: text('approved', '已确认'), refused: text('rejected', '已拒绝') };

export const summarize: Summarizer = (checked) => {
  const run = readSagaRun(checked);
  const { outcome, name } = run.verdict;
  if (outcome === 'holds') {
    const finding = firstFinding(run, protections);
    return (
      finding && buildSummary(run, correctPayments(run, finding.order, names), finding, valuesOf(run, finding.order))
    );
  }
  if (name === 'dirty-read') return summarizeDirtyRead(run);
  const order = name === 'left-open' ? run.orders.find((one) => statusOf(run, one) === 'pending') : citedOrder(run);
  if (!order) return undefined;
  const finding = firstFinding(run, failureRules(run, order), [order]) ?? checkerFinding(run, order);
  return buildSummary(run, wrongResponse(run, order) ?? describeDamage(run, order), finding, valuesOf(run, order));
};

const isRejected = (run: SagaRun, order: Order): boolean =>
  statusOf(run, order) === 'rejected' || order.said?.word === 'refused';

function describeDamage(run: SagaRun, order: Order): Text {
  const { id, buyer, price, done } = order;
  if (done.length === 0)
    return text(`${buyer}'s ${id} is stuck in the pending state.`, `${buyer} 的 ${id} 一直卡在待处理状态。`);
  if (isPlaced(order)) {
    return isPaid(order)
      ? text(
          `${buyer} paid ${price} for an approved order that has no stock reserved.`,
          `${buyer} 支付了 ${price}，订单已确认，却没有预留库存。`,
        )
      : text(
          `${buyer}'s order was approved, but its price of ${price} is unpaid.`,
          `${buyer} 的订单已确认，${price} 的货款却没有到账。`,
        );
  }
  const which = isRejected(run, order)
    ? text('a rejected order', '一笔被拒绝的订单')
    : text('an order that never finished', '一笔始终没有完成的订单');
  return isPaid(order)
    ? text(`${buyer} paid ${price} for ${which.en}.`, `${buyer} 为${which['zh-cn']}支付了 ${price}。`)
    : text(`Stock is still reserved for ${which.en}.`, `${which['zh-cn']}仍然占着库存。`);
}

function valuesOf(run: SagaRun, order: Order, details: readonly ComparedValue[] = []): ComparedValue[] {
  const stock = stockRow(run, order);
  const mayBeApproved = !isPlaced(order) && !isRejected(run, order) && !refusalOf(run, order);
  const rows = [balanceRow(run, order), ...(stock.wrong ? [stock] : [])].map((row) =>
    row.wrong && mayBeApproved
      ? { ...row, expected: text(`${row.expected.en} unless approved`, `未确认则为 ${row.expected['zh-cn']}`) }
      : row,
  );
  return orderTable(
    run,
    order,
    names,
    (one) => (statusOf(run, one) === 'pending' ? { state: pending, due: refusalOf(run, one) && 'refused' } : undefined),
    [...rows, ...details],
  );
}

function stockRow(run: SagaRun, order: Order): ComparedValue {
  const states = run.states.get(reserve.row(order)) ?? [];
  const before = numberIn(states[0]?.value, 'quantity');
  const sold = run.orders.filter((one) => one.item === order.item && isPlaced(one));
  const expected = sold.reduce((left, { quantity }) => left - quantity, before);
  return compared(
    text(`Stock (${order.item})`, `库存（${order.item}）`),
    before,
    numberIn(states.at(-1)?.value, 'quantity'),
    expected,
  );
}

function summarizeDirtyRead(run: SagaRun): RunSummary | undefined {
  const anomaly = anomaliesOf(run.events, isolation).find((one) => one.kind === 'dirty read');
  const order = run.orders.find(({ id }) => id === anomaly?.dirty.step?.saga);
  if (!anomaly || !order) return undefined;
  const { read, seen, dirty, compensation } = anomaly;
  const [balance, refusal] = [formatMoney(seen.value), refusalOf(run, order)];
  const consequence = text(
    `The bookkeeper read a shop balance of ${balance}, including ${order.price} that was later refunded.`,
    `会计读到商店余额为 ${balance}，其中 ${order.price} 随后被退还了。`,
  );
  const sentence = text(
    'Sagas have no isolation, so the earlier charge was visible until its refund, and the bookkeeper read the balance in between (a dirty read).',
    'Saga 没有隔离性，先前的扣款在退款之前对外可见，会计正好在此期间读取了余额（脏读）。',
  );
  const finding = {
    order,
    explanation: joinSentences(refusal ? [refusal.sentence, sentence] : [sentence]),
    decisive: (childrenOf(run.operations, read.invoke.op)[0] ?? read).completion,
    evidence: [dirty.state, refusal?.call.completion, compensation.state],
  };
  const row = compared(
    text('Shop balance as read', '读到的商店余额'),
    none,
    balance,
    formatMoney(seen.value - order.amount),
  );
  return buildSummary(run, consequence, finding, valuesOf(run, order, [row]));
}
