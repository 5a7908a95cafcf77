/** Summarizes a two-phase commit run, on Postgres or with XA, in terms of orders and the requests that they block. */

import type { ComparedValue } from '../../../../common/protocol/run-summary.ts';
import { type Operation, succeeded } from '../../../../common/run-model/operations.ts';
import { formatList } from '../../../../common/text/formatting.ts';
import { formatMoney } from '../../../../common/text/money.ts';
import { counted, type Text, text } from '../../../../common/text/text.ts';
import { isPartial } from '../../../../engine/checkers/transactions/atomicity.ts';
import type { Summarizer } from '../../../summarize-run.ts';
import { compared, none } from '../../summaries/compared-values.ts';
import { isPaid, isPlaced } from '../summary/order-run.ts';
import { orderSummarizer, wrongResponse } from '../summary/order-summary.ts';
import { balanceRow, type OutcomeNames, type Unresolved } from '../summary/order-values.ts';
import { failureRules } from './failures.ts';
import { protections } from './protections.ts';
import { bystandersOf, type TwoPhaseOrder, type TwoPhaseRun, twoPhaseOrders } from './two-phase-run.ts';

const names: OutcomeNames = { done: text('committed', '已提交'), refused: text('rolled back', '已回滚') };

/** @param databases the databases in which an order has a branch */
export function twoPhaseSummarizer(databases: readonly string[]): Summarizer {
  return orderSummarizer<TwoPhaseOrder>({
    names,
    ordersOf: (run) => twoPhaseOrders(run, databases),
    protections,
    failureRules: () => failureRules,
    blamedOrder: ({ orders, verdict: { name } }) =>
      orders.find(({ inDoubt }) => inDoubt.length > 0 && (name === 'left-open' || name === 'blocked-by-prepared')),
    describeDamage,
    describeSuccess,
    unresolved,
    details,
  });
}

const amountOf = ({ invoke }: Operation): number => (invoke.value as { amount?: number }).amount ?? 0;

function bystanderName(bystander: Operation): Text {
  if (bystander.invoke.operation === 'sell') return text('Sale to another buyer', '另一位顾客的购买');
  const amount = formatMoney(amountOf(bystander));
  return text(`Cashier's ${amount} charge`, `收银台的 ${amount} 扣款`);
}

function describeSuccess(order: TwoPhaseOrder): Text | undefined {
  const request = order.blocked?.request;
  if (!request || !succeeded(request)) return undefined;
  const [name, outcome] = [bystanderName(request), isPlaced(order) ? names.done : names.refused];
  return text(
    `${order.id} ${outcome.en} everywhere, which unblocked a ${name.en.toLowerCase()}.`,
    `${order.id} 在各库都${outcome['zh-cn']}，${name['zh-cn']}不再被阻塞。`,
  );
}

function describeDamage(_: TwoPhaseRun, order: TwoPhaseOrder): Text {
  const { id, buyer, price } = order;
  if (isPartial(order)) {
    const [done, undone] = [formatList(order.done), formatList(order.undone)];
    if (isPaid(order) && !isPlaced(order))
      return text(
        `${buyer} paid ${price} for an order that was never placed.`,
        `${buyer} 支付了 ${price}，订单却没有生成。`,
      );
    if (isPlaced(order) && !isPaid(order))
      return text(
        `${buyer}'s ${id} was placed, but its payment of ${price} never committed.`,
        `${buyer} 的 ${id} 已下单，${price} 的付款却没有提交。`,
      );
    return text(
      `${buyer}'s ${id} committed in ${done.en}, but not in ${order.undone.join(' or ')}.`,
      `${buyer} 的 ${id} 在 ${done['zh-cn']} 提交了，在 ${undone['zh-cn']} 却没有。`,
    );
  }
  const request = order.blocked?.request;
  if (request && !request.completion) {
    const name = bystanderName(request);
    return text(
      `${buyer}'s ${id} is stuck in doubt, and its lock still blocks a ${name.en.toLowerCase()}.`,
      `${buyer} 的 ${id} 悬而未决，它的锁仍阻塞着${name['zh-cn']}。`,
    );
  }
  const count = order.inDoubt.length;
  return text(
    `${buyer}'s ${id} is stuck in doubt and still holds locks in ${counted(count, 'database')}.`,
    `${buyer} 的 ${id} 悬而未决，仍在 ${count} 个库中持有锁。`,
  );
}

function unresolved(_: TwoPhaseRun, order: TwoPhaseOrder): Unresolved | undefined {
  const { inDoubt, prepares, decision } = order;
  const [count, total] = [order.done.length, order.databases.length];
  if (isPartial(order)) {
    const state = text(`committed in ${count} of ${total}`, `仅 ${count}/${total} 个库提交`);
    return { state, due: prepares.length === total ? 'done' : undefined };
  }
  if (inDoubt.length === 0) return undefined;
  return { state: text('in doubt', '悬而未决'), due: decision?.outcome === 'commit' ? 'done' : 'refused' };
}

function details(run: TwoPhaseRun, order: TwoPhaseOrder): ComparedValue[] {
  const prepared = run.orders.flatMap((one) => one.inDoubt).length;
  const completed = text('completed', '已完成');
  const bystanders = bystandersOf(run).filter((one) => succeeded(one) || !one.completion);
  const charged = bystanders.filter(succeeded).reduce((sum, one) => sum + amountOf(one), 0);
  const isResponseWrong = run.verdict.name === 'needless-refusal' || wrongResponse(run, order) !== undefined;
  return [
    ...(isResponseWrong && prepared === 0 ? [] : [compared(text('Prepared branches', '已准备的分支'), 0, prepared, 0)]),
    ...bystanders.map((one) =>
      compared(bystanderName(one), none, one.completion ? completed : text('still blocked', '仍被阻塞'), completed),
    ),
    // The balance is not final while a request is blocked.
    ...(bystanders.every(succeeded) ? [balanceRow(run, order, charged)] : []),
  ];
}
