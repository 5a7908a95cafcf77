/** Builds the table of values for a payment's summary. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { fieldOf } from '../../common/run-model/json-rows.ts';
import { statesOf } from '../../common/run-model/operations.ts';
import { formatMoney } from '../../common/text/money.ts';
import { text } from '../../common/text/text.ts';
import { type Cell, compared, moneyRow, none } from '../../course/workloads/summaries/compared-values.ts';
import { totalOf } from '../../course/workloads/summaries/customer-orders.ts';
import type { Answer } from './charge.ts';
import { chargesOf, moneyIn } from './payment-history.ts';

/** @param due the amount that should have been charged for `order`, in cents */
export function moneyRows(events: readonly HistoryEvent[], order: string, due: number): ComparedValue[] {
  const charges = chargesOf(events);
  const own = charges.filter((one) => one.order === order);
  const others = charges.filter((one) => one.order !== order);
  const othersDue = totalOf([...Map.groupBy(others, (one) => one.order).values()].flatMap(([first]) => first ?? []));
  const balances = statesOf(events, 'account/ann').map(moneyIn);
  const [before, after] = [balances[0] ?? 0, balances.at(-1) ?? 0];
  const charged =
    own.length === 2 ? own.map(({ amount }) => formatMoney(amount)).join(' + ') : formatMoney(totalOf(own));
  const otherOrders = moneyRow(text('Charged for other orders', '其他订单的扣款'), 0, totalOf(others), othersDue);
  return [
    moneyRow(text("Ann's balance", 'Ann 的余额'), before, after, before - due - othersDue),
    compared(text(`Charged for ${order}`, `${order} 的扣款`), formatMoney(0), charged, formatMoney(due)),
    ...(others.length > 0 ? [otherOrders] : []),
  ];
}

export function responseRow(
  first: Answer | undefined,
  actual: Answer | undefined,
  expected: Answer | undefined,
): ComparedValue {
  const label = first ? text('Response (first, then repeat)', '响应（首次、重复请求）') : text('Response', '响应');
  const wrong = actual?.status !== expected?.status || chargeIn(actual) !== chargeIn(expected);
  return compared(label, responseCell(first), responseCell(actual), responseCell(expected), wrong);
}

const chargeIn = (answer: Answer | undefined): string => fieldOf(answer?.body, 'charge');

function responseCell(answer: Answer | undefined): Cell {
  if (!answer) return none;
  const [status, charge] = [answer.status, chargeIn(answer)];
  if (status === 422) return text('422 (rejected)', '422（拒绝）');
  return charge === '' ? status : text(`${status} (charge ${charge})`, `${status}（扣款编号 ${charge}）`);
}
