/** Summarizes a saga run in terms of orders, balances and stock. */

import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { formatMoney } from '../../common/text/money.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Explanation, Summarizer } from '../../course/summarize-run.ts';
import { isPaid, isPlaced, type Order } from '../../course/workloads/orders/summary/order-run.ts';
import { orderSummarizer } from '../../course/workloads/orders/summary/order-summary.ts';
import {
  balanceRow,
  columnOf,
  type OutcomeNames,
  pending,
} from '../../course/workloads/orders/summary/order-values.ts';
import { compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { anomaliesOf } from '../../engine/checkers/transactions/saga-isolation.ts';
import { isolation } from './checker.ts';
import { failureRules } from './summary/failures.ts';
import { protections } from './summary/protections.ts';
import { reserve, type SagaOrder, type SagaRun, sagaOrders } from './summary/saga-run.ts';

const names: OutcomeNames = { done: text('approved', '已确认'), refused: text('rejected', '已拒绝') };

export const summarize: Summarizer = orderSummarizer<SagaOrder>({
  names,
  ordersOf: sagaOrders,
  protections,
  failureRules: (run, order) => (run.verdict.name === 'dirty-read' ? [dirtyRead] : failureRules(run, order)),
  blamedOrder: ({ orders, verdict: { name, ids } }) =>
    orders.find(({ id }) => (name === 'dirty-read' || name === 'left-open') && ids?.includes(id)),
  describeDamage,
  unresolved: (_, { status, refusal }) =>
    status === 'pending' ? { state: pending, due: refusal && 'refused' } : undefined,
  details,
});

const isRejected = (order: Order): boolean => order.status === 'rejected' || order.said?.word === 'refused';

function describeDamage(_: SagaRun, order: Order): Text {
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
  const which = isRejected(order)
    ? text('a rejected order', '一笔被拒绝的订单')
    : text('an order that never finished', '一笔始终没有完成的订单');
  return isPaid(order)
    ? text(`${buyer} paid ${price} for ${which.en}.`, `${buyer} 为${which['zh-cn']}支付了 ${price}。`)
    : text(`Stock is still reserved for ${which.en}.`, `${which['zh-cn']}仍然占着库存。`);
}

function details(run: SagaRun, order: SagaOrder): ComparedValue[] {
  const stock = stockRow(run, order);
  const mayBeApproved = !isPlaced(order) && !isRejected(order) && !order.refusal;
  return [balanceRow(run, order), ...(stock.wrong ? [stock] : [])].map((row) =>
    row.wrong && mayBeApproved
      ? { ...row, expected: text(`${row.expected.en} unless approved`, `未确认则为 ${row.expected['zh-cn']}`) }
      : row,
  );
}

function stockRow(run: SagaRun, order: Order): ComparedValue {
  const { before, after } = columnOf(run, reserve.row(order), 'quantity');
  const sold = run.orders.filter((one) => one.item === order.item && isPlaced(one));
  const expected = sold.reduce((left, { quantity }) => left - quantity, before);
  return compared(text(`Stock (${order.item})`, `库存（${order.item}）`), before, after, expected);
}

function dirtyRead(run: SagaRun, order: SagaOrder): Explanation | undefined {
  const anomaly = anomaliesOf(run.events, isolation).find((one) => one.kind === 'dirty read');
  if (!anomaly) return undefined;
  const { read, seen, dirty, compensation } = anomaly;
  const [balance, expected] = [formatMoney(seen.value), formatMoney(seen.value - order.amount)];
  const consequence = text(
    `The bookkeeper read a shop balance of ${balance}, including ${order.price} that was later refunded.`,
    `会计读到商店余额为 ${balance}，其中 ${order.price} 随后被退还了。`,
  );
  const sentence = text(
    'Sagas have no isolation, so the earlier charge was visible until its refund, and the bookkeeper read the balance in between (a dirty read).',
    'Saga 没有隔离性，先前的扣款在退款之前对外可见，会计正好在此期间读取了余额（脏读）。',
  );
  return {
    consequence,
    reason: [order.refusal, sentence],
    decisive: (run.model.childrenOf(read)[0] ?? read).completion,
    evidence: [dirty.state, compensation.state],
    values: [compared(text('Shop balance as read', '读到的商店余额'), none, balance, expected)],
  };
}
