/** Builds the table of values for the summaries of the bookshop labs. */

import { formatMoney } from '../../../../common/protocol/money.ts';
import type { ComparedValue } from '../../../../common/protocol/run-summary.ts';
import { type Text, text } from '../../../../common/protocol/text.ts';
import { isContradicted } from '../../../../engine/checkers/transactions/atomicity.ts';
import { compared, none } from '../../summaries/compared-values.ts';
import { totalOf } from '../../summaries/customer-orders.ts';
import { isPaid, isPlaced, numberIn, type Order, type OrderRun } from './order-run.ts';

/** A lab's names for the two final states of an order. */
export interface OutcomeNames {
  readonly done: Text;
  readonly refused: Text;
}

/** The state of an order that is not final. */
export interface Unresolved {
  readonly state: Text;
  /** The only outcome that is still valid. Defaults to the outcome that the customer was told. */
  readonly due?: keyof OutcomeNames | undefined;
}

export const pending: Text = text('pending', '待处理');
const preferredRows = 4;

export function moneyRow(label: Text, before: number, after: number, expected: number): ComparedValue {
  return compared(label, formatMoney(before), formatMoney(after), formatMoney(expected));
}

/** @param otherCharges the cents that the customer was charged outside any order */
export function balanceRow(run: OrderRun, { customer, buyer }: Order, otherCharges = 0): ComparedValue {
  const states = run.states.get(`account/${customer}`) ?? [];
  const before = numberIn(states[0]?.value, 'balance');
  const owed = totalOf(run.orders.filter((order) => order.customer === customer && isPlaced(order))) + otherCharges;
  return moneyRow(
    text(`${buyer}'s balance`, `${buyer} 的余额`),
    before,
    numberIn(states.at(-1)?.value, 'balance'),
    before - owed,
  );
}

/**
 * Lists the orders above the `details`. If the orders do not fit, lists only `focus` and the total paid for the others.
 */
export function orderTable(
  run: OrderRun,
  focus: Order,
  names: OutcomeNames,
  unresolved: (order: Order) => Unresolved | undefined,
  details: readonly ComparedValue[],
): ComparedValue[] {
  const row = (order: Order): ComparedValue => {
    const label = run.orders.length > 1 ? `${order.id} (${order.price})` : order.id;
    const { state, due = order.said?.word } = unresolved(order) ?? {};
    const outcome = isPlaced(order) ? names.done : names.refused;
    const either = text(`${names.done.en} or ${names.refused.en}`, `${names.done['zh-cn']}或${names.refused['zh-cn']}`);
    if (state) return compared(label, none, state, due ? names[due] : either);
    const isNeedless = order === focus && run.verdict.name === 'needless-refusal';
    return compared(label, none, outcome, isNeedless ? names.done : outcome);
  };
  const rest = [...responseRows(focus, names), ...details];
  if (run.orders.length <= Math.max(2, preferredRows - rest.length)) return [...run.orders.map(row), ...rest];
  const others = run.orders.filter((order) => order !== focus && order.customer === focus.customer);
  const label = text('Paid for other orders', '其他订单的付款');
  return [row(focus), moneyRow(label, 0, totalOf(others.filter(isPaid)), totalOf(others.filter(isPlaced))), ...rest];
}

function responseRows(order: Order, names: OutcomeNames): ComparedValue[] {
  const actual = isPlaced(order) ? 'done' : 'refused';
  if (!order.said || order.said.word === actual || !isContradicted(order)) return [];
  return [
    compared(
      text(`Response to ${order.buyer}`, `给 ${order.buyer} 的响应`),
      none,
      names[order.said.word],
      names[actual],
    ),
  ];
}
