/** Summarizes a TCC run in terms of orders, payments and reserved money. */

import { formatMoney } from '../../common/protocol/money.ts';
import type { ComparedValue, RunSummary } from '../../common/protocol/run-summary.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import type { Summarizer } from '../../course/summarize-run.ts';
import { isPaid, isPlaced, numberIn, type Order, statusOf } from '../../course/workloads/orders/summary/order-run.ts';
import {
  buildSummary,
  checkerFinding,
  citedOrder,
  correctPayments,
  type Finding,
  firstFinding,
  wrongResponse,
} from '../../course/workloads/orders/summary/order-summary.ts';
import {
  balanceRow,
  moneyRow,
  type OutcomeNames,
  orderTable,
  pending,
  type Unresolved,
} from '../../course/workloads/orders/summary/order-values.ts';
import { compared } from '../../course/workloads/summaries/compared-values.ts';
import { formatTimes } from '../../engine/checkers/core/message-formatting.ts';
import { branchOf, firstOverdraw } from './reservation-checker.ts';
import { failureRules } from './summary/failures.ts';
import { protections } from './summary/protections.ts';
import { isAccountChange, readTccRun, type TccRun } from './summary/tcc-run.ts';

const names: OutcomeNames = { done: text('placed', '已成交'), refused: text('canceled', '已取消') };

export const summarize: Summarizer = (checked) => {
  const run = readTccRun(checked);
  const { outcome, name = '', operations } = run.verdict;
  if (outcome === 'holds') {
    const finding = firstFinding(run, protections);
    return (
      finding && buildSummary(run, correctPayments(run, finding.order, names), finding, valuesOf(run, finding.order))
    );
  }
  const blamed = run.operations.get(operations.at(-1) ?? -1);
  const order = citedOrder(run) ?? run.orders.find(({ id }) => blamed && id === branchOf(blamed));
  if (!order) return undefined;
  const finding = firstFinding(run, failureRules[name] ?? [], [order]) ?? checkerFinding(run, order);
  if (name === 'reservation-overdrawn') return summarizeOverdraw(run, finding);
  return buildSummary(run, wrongResponse(run, order) ?? describeDamage(run, order), finding, valuesOf(run, order));
};

const paymentCount = ({ payments }: TccRun, { id }: Order): number => payments.get(id)?.length ?? 0;
const finalReserved = ({ states }: TccRun, { customer }: Order): number =>
  numberIn(states.get(`account/${customer}`)?.at(-1)?.value, 'reserved');

function describeDamage(run: TccRun, order: Order): Text | undefined {
  const { id, buyer, price } = order;
  const count = paymentCount(run, order);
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
  const { state } = JSON.parse(run.states.get(`tcc_log/${order.id}`)?.at(-1)?.value ?? '{}');
  if (state === 'confirm') return { state: text('still confirming', '仍在确认'), due: 'done' };
  if (state === 'cancel') return { state: text('still canceling', '仍在取消'), due: 'refused' };
  return statusOf(run, order) === 'pending' ? { state: pending } : undefined;
}

function valuesOf(run: TccRun, order: Order, money = finalMoney(run, order)): ComparedValue[] {
  const payments = compared(
    text(`Payments for ${order.id}`, `${order.id} 的付款次数`),
    0,
    paymentCount(run, order),
    Number(isPlaced(order)),
  );
  const details = payments.wrong ? [payments, reservedRow(run, order)] : money;
  return orderTable(run, order, names, (one) => unresolved(run, one), details);
}

const finalMoney = (run: TccRun, order: Order): ComparedValue[] => [balanceRow(run, order), reservedRow(run, order)];

function reservedRow(run: TccRun, order: Order): ComparedValue {
  const label = text(`${order.buyer}'s reserved money`, `${order.buyer} 的预留金额`);
  return moneyRow(label, 0, finalReserved(run, order), 0);
}

/** A later request can hide an overdraw. The table then also shows the account while it was overdrawn. */
function summarizeOverdraw(run: TccRun, finding: Finding): RunSummary | undefined {
  const changes = run.changes.filter(isAccountChange);
  const taken = firstOverdraw(run.operations, changes);
  const short = changes.find(({ state }) => numberIn(state.value, 'reserved') < 0);
  if (!taken || !short) return undefined;
  const { order } = finding;
  const reserved = numberIn(short.state.value, 'reserved');
  const [amount, negative] = [formatMoney(taken.amount), formatMoney(reserved)];
  const verb = taken.by.invoke.operation === 'cancel' ? text('got back', '拿回') : text('paid', '支付');
  const later = short.state.index > taken.change.state.index ? text('later ', '随后') : text('', '');
  const consequence = text(
    `${order.buyer} ${verb.en} ${amount} that ${order.id} had not reserved, so the reserved total ${later.en}fell to ${negative}.`,
    `${order.buyer} ${verb['zh-cn']}了 ${order.id} 并未预留的 ${amount}，预留金额${later['zh-cn']}变成了 ${negative}。`,
  );
  const balance = numberIn(short.state.value, 'balance');
  const money =
    finalReserved(run, order) === reserved
      ? finalMoney(run, order)
      : [
          moneyRow(text('Reserved, mid-run', '中途的预留金额'), numberIn(short.before, 'reserved'), reserved, 0),
          moneyRow(
            text('Balance, mid-run', '中途的余额'),
            numberIn(short.before, 'balance'),
            balance,
            balance + reserved,
          ),
          { ...balanceRow(run, order), label: text('Balance at the end', '最终余额') },
        ];
  const earlier = changes.findLast(
    ({ state }) => state.key === short.state.key && state.index < taken.change.state.index,
  );
  const evidence = [earlier?.state, ...finding.evidence, short.state];
  return buildSummary(run, consequence, { ...finding, evidence }, valuesOf(run, order, money));
}
