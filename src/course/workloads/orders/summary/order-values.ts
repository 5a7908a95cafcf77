/** Builds the table of values for the summaries of the bookshop labs. */

import type { ComparedValue } from '../../../../common/protocol/run-summary.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { isContradicted } from '../../../../engine/checkers/transactions/atomicity.ts';
import type { CheckedRun, Explanation } from '../../../summarize-run.ts';
import { compared, moneyRow, none } from '../../summaries/compared-values.ts';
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

export interface OrderTable<O extends Order> {
  readonly names: OutcomeNames;
  unresolved(run: OrderRun<O>, order: O): Unresolved | undefined;
  /** Returns the rows below the orders. */
  details(run: OrderRun<O>, order: O): ComparedValue[];
}

export const pending: Text = text('pending', '待处理');
const preferredRows = 4;

/** Returns the first and last value of a row's numeric column. */
export function columnOf({ model }: CheckedRun, key: string, column: string): { before: number; after: number } {
  const states = model.statesOf(key);
  return { before: numberIn(states[0]?.value, column), after: numberIn(states.at(-1)?.value, column) };
}

/** @param otherCharges the cents that the customer was charged outside any order */
export function balanceRow(run: OrderRun, { customer, buyer }: Order, otherCharges = 0): ComparedValue {
  const { before, after } = columnOf(run, `account/${customer}`, 'balance');
  const owed = totalOf(run.orders.filter((order) => order.customer === customer && isPlaced(order))) + otherCharges;
  return moneyRow(text(`${buyer}'s balance`, `${buyer} 的余额`), before, after, before - owed);
}

/**
 * Lists the orders above the `details`. If the orders do not fit, lists only `focus` and the total paid for the others.
 */
export function orderTable<O extends Order>(
  run: OrderRun<O>,
  focus: O,
  { names, unresolved, details }: OrderTable<O>,
  { values = [] }: Explanation,
): ComparedValue[] {
  const row = (order: O): ComparedValue => {
    const label = run.orders.length > 1 ? `${order.id} (${order.price})` : order.id;
    const { state, due = order.said?.word } = unresolved(run, order) ?? {};
    const outcome = isPlaced(order) ? names.done : names.refused;
    const either = text(`${names.done.en} or ${names.refused.en}`, `${names.done['zh-cn']}或${names.refused['zh-cn']}`);
    if (state) return compared(label, none, state, due ? names[due] : either);
    const isNeedless = order === focus && run.verdict.name === 'needless-refusal';
    return compared(label, none, outcome, isNeedless ? names.done : outcome);
  };
  const rest = [responseRow(focus, names), ...details(run, focus), ...values].filter((one) => one !== undefined);
  if (run.orders.length <= Math.max(2, preferredRows - rest.length)) return [...run.orders.map(row), ...rest];
  const others = run.orders.filter((order) => order !== focus && order.customer === focus.customer);
  const label = text('Paid for other orders', '其他订单的付款');
  return [row(focus), moneyRow(label, 0, totalOf(others.filter(isPaid)), totalOf(others.filter(isPlaced))), ...rest];
}

function responseRow(order: Order, names: OutcomeNames): ComparedValue | undefined {
  const { said, buyer } = order;
  const actual = isPlaced(order) ? 'done' : 'refused';
  if (!said || said.word === actual || !isContradicted(order)) return undefined;
  return compared(text(`Response to ${buyer}`, `给 ${buyer} 的响应`), none, names[said.word], names[actual]);
}
