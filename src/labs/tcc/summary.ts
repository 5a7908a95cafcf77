/** Summarizes a TCC run in terms of orders, payments and reserved money. */

import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { changesOf } from '../../common/run-model/row-changes.ts';
import { formatTimes } from '../../common/text/formatting.ts';
import { formatMoney } from '../../common/text/money.ts';
import { text } from '../../common/text/text.ts';
import { type Claim, claim, type Summarizer } from '../../course/summarize-run.ts';
import { isPaid, isPlaced, numberIn, type Order } from '../../course/workloads/orders/summary/order-run.ts';
import { orderSummarizer } from '../../course/workloads/orders/summary/order-summary.ts';
import {
  balanceRow,
  columnOf,
  type OutcomeNames,
  pending,
  type Unresolved,
} from '../../course/workloads/orders/summary/order-values.ts';
import { compared, moneyRow } from '../../course/workloads/summaries/compared-values.ts';
import { branchOf, findOverdraw } from './reservation-checker.ts';
import { failureRules } from './summary/failures.ts';
import { protections } from './summary/protections.ts';
import { type TccOrder, type TccRun, tccOrders } from './summary/tcc-run.ts';

/** The English text avoids "canceled", because it appears next to the stored value `cancelled`. */
const names: OutcomeNames = { done: text('placed', '已成交'), refused: text('rolled back', '已取消') };

export const summarize: Summarizer = orderSummarizer<TccOrder>({
  names,
  ordersOf: tccOrders,
  protections,
  failureRules: ({ verdict }) => failureRules[verdict.name ?? ''] ?? [],
  blamedOrder,
  describeDamage,
  unresolved,
  details,
});

function blamedOrder({ model, orders, verdict }: TccRun): TccOrder | undefined {
  const blamed = model.operations.get(verdict.operations.at(-1) ?? -1);
  return blamed && orders.find(({ id }) => id === branchOf(blamed));
}

const finalReserved = (run: TccRun, { customer }: Order): number =>
  columnOf(run, `account/${customer}`, 'reserved').after;
function describeDamage(run: TccRun, order: TccOrder): Claim | undefined {
  const { id, buyer, price, payments: count } = order;
  if (run.verdict.name === 'reservation-overdrawn') return describeOverdraw(run, order);
  if (count > 1)
    return text(
      `The shop was paid ${price} ${formatTimes(count)} for ${buyer}'s ${id}.`,
      `${buyer} 的 ${id} 向商店支付了 ${count} 次，每次 ${price}。`,
    );
  if (isPlaced(order) && !isPaid(order))
    return text(
      `${buyer}'s ${id} was placed, but its price of ${price} is unpaid.`,
      `${buyer} 的 ${id} 已成交，${price} 的货款却没有到账。`,
    );
  if (run.verdict.name !== 'left-open') return undefined;
  if (unresolved(run, order)) return text(`${buyer}'s ${id} never finished.`, `${buyer} 的 ${id} 始终没有结束。`);
  const [reserved, outcome] = [formatMoney(finalReserved(run, order)), isPlaced(order) ? names.done : names.refused];
  return text(
    `${reserved} of ${buyer}'s money stays reserved, although ${id} was ${outcome.en}.`,
    `${id} ${outcome['zh-cn']}，${buyer} 却仍有 ${reserved} 被预留着。`,
  );
}

function unresolved(run: TccRun, order: Order): Unresolved | undefined {
  const { state } = JSON.parse(run.model.statesOf(`tcc_log/${order.id}`).at(-1)?.value ?? '{}');
  if (state === 'confirm') return { state: text('still confirming', '仍在确认'), due: 'done' };
  if (state === 'cancel') return { state: text('still rolling back', '仍在取消'), due: 'refused' };
  return order.status === 'pending' ? { state: pending } : undefined;
}

function details(run: TccRun, order: TccOrder): ComparedValue[] {
  const { id, buyer } = order;
  const payments = compared(text(`Payments for ${id}`, `${id} 的付款次数`), 0, order.payments, Number(isPlaced(order)));
  const left = finalReserved(run, order);
  const reservedRow = moneyRow(text(`${buyer}'s reserved money`, `${buyer} 的预留金额`), 0, left, 0);
  if (payments.wrong) return [payments, reservedRow];
  const short = run.verdict.name === 'reservation-overdrawn' ? findOverdraw(run.model).short : undefined;
  const [reserved, balance] = [numberIn(short?.state.value, 'reserved'), numberIn(short?.state.value, 'balance')];
  if (!short || left === reserved) return [balanceRow(run, order), reservedRow];
  // A later request can hide an overdraw. The table then also shows the account while it was overdrawn.
  return [
    moneyRow(text('Reserved, mid-run', '中途的预留金额'), numberIn(short.before, 'reserved'), reserved, 0),
    moneyRow(text('Balance, mid-run', '中途的余额'), numberIn(short.before, 'balance'), balance, balance + reserved),
    { ...balanceRow(run, order), label: text('Balance at the end', '最终余额') },
  ];
}

function describeOverdraw({ events, model }: TccRun, order: Order): Claim | undefined {
  const { short, taken } = findOverdraw(model);
  if (!taken || !short) return undefined;
  const [amount, negative] = [-taken.amount, numberIn(short.state.value, 'reserved')].map(formatMoney);
  const verb = taken.by.invoke.operation === 'cancel' ? text('got back', '拿回') : text('paid', '支付');
  const later = short.state.index > taken.state.index ? text('later ', '随后') : text('', '');
  const consequence = text(
    `${order.buyer} ${verb.en} ${amount} that ${order.id} had not reserved, so the reserved total ${later.en}fell to ${negative}.`,
    `${order.buyer} ${verb['zh-cn']}了 ${order.id} 并未预留的 ${amount}，预留金额${later['zh-cn']}变成了 ${negative}。`,
  );
  const earlier = changesOf(events).findLast(
    ({ state }) => state.key === short.state.key && state.index < taken.state.index,
  );
  return claim(consequence, earlier?.state, short.state);
}
