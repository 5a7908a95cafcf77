/** Summarizes a run in which each committed order must cause exactly one stock deduction. */

import type { ComparedValue } from '../../../../common/protocol/run-summary.ts';
import { formatTimes } from '../../../../common/text/formatting.ts';
import { counted, type Text, text } from '../../../../common/text/text.ts';
import { type Explanation, firstMatch, type Rule } from '../../../summarize-run.ts';
import { rowOf } from '../../services/table-rows.ts';
import { compared, none } from '../../summaries/compared-values.ts';
import { orderName } from '../../summaries/customer-orders.ts';
import { explainDuplicate, explainMissing, explainUnresolved, explainUnwanted } from './failures.ts';
import { deliveredAfterRollback, fragileConsumer, guessedStatus, separateWrites } from './lucky-passes.ts';
import type { OrderTrace, TracedRun } from './order-traces.ts';
import * as protections from './protections.ts';

type OrderRule = Rule<TracedRun, OrderTrace>;

const afterFault =
  (rule: OrderRule): OrderRule =>
  (run, order) =>
    order.fault && rule(run, order);

/**
 * The first rule that applies to any order explains a passing run. A consumer's flaw does not make a run lucky if the
 * run tested only the producer.
 */
const passRules: readonly OrderRule[] = [
  deliveredAfterRollback,
  separateWrites,
  guessedStatus,
  protections.resumedChecks,
  protections.undecidedCheck,
  afterFault(protections.deliveredByCheck),
  protections.discardedByCheck,
  protections.deduplicated,
  protections.redelivered,
  afterFault(protections.relayed),
  protections.rolledBack,
  afterFault(protections.committedInOrder),
  (run, order) => (order === run.orders[0] ? fragileConsumer(run, order) : undefined),
  protections.deliveredByCheck,
  protections.relayed,
  protections.committedInOrder,
];

/** @param broker the process or server that the producer sends messages to */
export function summarizeOrders(run: TracedRun, broker: string): Explanation | undefined {
  const failure: OrderRule = (_, order) => explainFailure(run, order, broker);
  const found = firstMatch(run, run.verdict.outcome === 'violated' ? [failure] : passRules, run.orders);
  return found && { ...found, consequence: consequenceOf(found.subject, found), values: valuesOf(run, found.subject) };
}

/** Returns undefined unless the verdict is about this order. */
function explainFailure(run: TracedRun, order: OrderTrace, broker: string): Explanation | undefined {
  const { name, ids } = run.verdict;
  const { row, withdrawals, unresolved } = order;
  if (name === 'left-open') return unresolved && explainUnresolved(run, order);
  if (!ids?.includes(order.id)) return undefined;
  if (name === 'duplicate-effect' && withdrawals.length > 1) return explainDuplicate(run, order);
  if (name === 'unconfirmed-effect' && !row) return explainUnwanted(run, order);
  return name === 'missing-effect' && withdrawals.length === 0 ? explainMissing(run, order, broker) : undefined;
}

function consequenceOf(order: OrderTrace, { lucky }: Explanation): Text {
  const { en, 'zh-cn': zh } = orderName(order);
  const times = order.withdrawals.length;
  if (times > 1) return text(`Stock was deducted ${formatTimes(times)} for ${en}.`, `${zh} 被扣了 ${times} 次库存。`);
  if (order.row && times === 0)
    return text(`${en} was placed, but its stock was never deducted.`, `${zh} 下单成功，库存却一直没扣。`);
  if (!order.row && times === 1)
    return text(`Stock was deducted for ${en}, which was never placed.`, `${zh} 没有下单成功，却被扣了库存。`);
  if (order.unresolved)
    return text(`A half message for ${en} is stuck in the broker.`, `${zh} 的半消息卡在了 broker 里。`);
  const end = lucky ? text(', but only by luck.', '，但只是侥幸。') : text('.', '。');
  if (order.row)
    return text(`Stock was deducted exactly once for ${en}${end.en}`, `${zh} 恰好扣了一次库存${end['zh-cn']}`);
  return lucky
    ? text(`The message for ${en} was correctly discarded${end.en}`, `${zh} 的消息丢弃得没错${end['zh-cn']}`)
    : text(`${en} was not placed, and no stock was deducted for it.`, `${zh} 没有下单成功，也没有扣库存。`);
}

function valuesOf(run: TracedRun, order: OrderTrace): ComparedValue[] {
  const { id, row, withdrawals, unresolved } = order;
  const status = row ? text('placed', '已下单') : text('not placed', '未下单');
  const values = [
    compared(orderName(order), none, status, status),
    compared(text(`Deductions for ${id}`, `${id} 扣库存次数`), 0, withdrawals.length, row ? 1 : 0),
  ];
  if (!unresolved) return row || withdrawals.length > 0 ? [...values, ...stockOf(run, order)] : values;
  const stuck = run.orders.filter((one) => one.unresolved).length;
  return [...values, compared(text('Orders with a stuck message', '消息卡住的订单数'), 0, stuck, 0)];
}

/** Returns no row if the lab does not observe the stock, or if an order for another item may hold up messages. */
function stockOf({ model, orders, verdict }: TracedRun, { id, item }: OrderTrace): ComparedValue[] {
  const levels = model.statesOf(`stock/${item}`).map((state) => rowOf<{ quantity: number }>('stock', state)?.quantity);
  const [before, after] = [levels[0], levels.at(-1)];
  if (before === undefined || after === undefined || orders.some((order) => order.item !== item)) return [];
  const placed = orders.filter(({ row }) => row);
  const label = text(`Stock (${counted(placed.length, 'order')} placed)`, `库存（共下单 ${placed.length} 笔）`);
  const expected = placed.reduce((left, { quantity }) => left - quantity, before);
  const value = compared(label, before, after, expected);
  // The checker counts deductions, and does not compare quantities.
  if (value.wrong && verdict.outcome === 'holds') return [];
  const others = orders.filter((one) => one.id !== id && one.withdrawals.length !== (one.row ? 1 : 0)).length;
  return others > 0 ? [compared(text('Other orders affected', '其他受影响的订单'), 0, others, 0), value] : [value];
}
