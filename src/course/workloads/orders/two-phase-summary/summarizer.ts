/** Summarizes a two-phase commit run, on Postgres or with XA, in terms of orders and the requests that they block. */

import { formatMoney } from '../../../../common/protocol/money.ts';
import type { ComparedValue } from '../../../../common/protocol/run-summary.ts';
import { type Text, text } from '../../../../common/protocol/text.ts';
import type { Operation } from '../../../../common/run-model/operations.ts';
import { succeeded } from '../../../../common/run-model/operations.ts';
import { formatCount, formatList } from '../../../../engine/checkers/core/message-formatting.ts';
import { isPartial } from '../../../../engine/checkers/transactions/atomicity.ts';
import type { Summarizer } from '../../../summarize-run.ts';
import { compared, none } from '../../summaries/compared-values.ts';
import { isPaid, isPlaced, type Order } from '../summary/order-run.ts';
import {
  buildSummary,
  checkerFinding,
  citedOrder,
  correctPayments,
  firstFinding,
  wrongResponse,
} from '../summary/order-summary.ts';
import { balanceRow, type OutcomeNames, orderTable, type Unresolved } from '../summary/order-values.ts';
import { failureRules } from './failures.ts';
import { protections } from './protections.ts';
import { readTwoPhaseRun, type TwoPhaseRun } from './two-phase-run.ts';

const names: OutcomeNames = { done: text('committed', '已提交'), refused: text('rolled back', '已回滚') };

/** @param databases the databases in which an order has a branch */
export function twoPhaseSummarizer(databases: readonly string[]): Summarizer {
  return (checked) => {
    const run = readTwoPhaseRun(checked, databases);
    if (!run.isTraceable) return undefined;
    if (run.verdict.outcome === 'holds') {
      const finding = firstFinding(run, protections);
      return finding && buildSummary(run, describeSuccess(run, finding.order), finding, valuesOf(run, finding.order));
    }
    const isStuck = ['left-open', 'blocked-by-prepared'].includes(run.verdict.name ?? '');
    const order = isStuck ? run.orders.find((one) => run.progressOf(one).inDoubt.length > 0) : citedOrder(run);
    if (!order) return undefined;
    const finding = firstFinding(run, failureRules, [order]) ?? checkerFinding(run, order);
    return buildSummary(run, wrongResponse(run, order) ?? describeDamage(run, order), finding, valuesOf(run, order));
  };
}

const amountOf = ({ invoke }: Operation): number => (invoke.value as { amount?: number }).amount ?? 0;

function bystanderName(bystander: Operation): Text {
  if (bystander.invoke.operation === 'sell') return text('Sale to another buyer', '另一位顾客的购买');
  const amount = formatMoney(amountOf(bystander));
  return text(`Cashier's ${amount} charge`, `收银台的 ${amount} 扣款`);
}

function blockedRequest(run: TwoPhaseRun, order: Order): Operation | undefined {
  const { blocked } = run.progressOf(order);
  return run.bystanders.find(({ invoke }) => invoke.process === blocked?.wait.process);
}

function describeSuccess(run: TwoPhaseRun, order: Order): Text {
  const request = blockedRequest(run, order);
  if (!request || !succeeded(request)) return correctPayments(run, order, names);
  const [name, outcome] = [bystanderName(request), isPlaced(order) ? names.done : names.refused];
  return text(
    `${order.id} ${outcome.en} everywhere, which unblocked a ${name.en.toLowerCase()}.`,
    `${order.id} 在各库都${outcome['zh-cn']}，${name['zh-cn']}不再被阻塞。`,
  );
}

function describeDamage(run: TwoPhaseRun, order: Order): Text {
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
  const request = blockedRequest(run, order);
  if (request && !request.completion) {
    const name = bystanderName(request);
    return text(
      `${buyer}'s ${id} is stuck in doubt, and its lock still blocks a ${name.en.toLowerCase()}.`,
      `${buyer} 的 ${id} 悬而未决，它的锁仍阻塞着${name['zh-cn']}。`,
    );
  }
  const count = run.progressOf(order).inDoubt.length;
  return text(
    `${buyer}'s ${id} is stuck in doubt and still holds locks in ${formatCount(count, 'database')}.`,
    `${buyer} 的 ${id} 悬而未决，仍在 ${count} 个库中持有锁。`,
  );
}

function unresolved(run: TwoPhaseRun, order: Order): Unresolved | undefined {
  const { inDoubt, prepares, decision } = run.progressOf(order);
  const [count, total] = [order.done.length, run.databases.length];
  if (isPartial(order)) {
    const state = text(`committed in ${count} of ${total}`, `仅 ${count}/${total} 个库提交`);
    return { state, due: prepares.length === total ? 'done' : undefined };
  }
  if (inDoubt.length === 0) return undefined;
  return { state: text('in doubt', '悬而未决'), due: decision?.outcome === 'commit' ? 'done' : 'refused' };
}

function valuesOf(run: TwoPhaseRun, order: Order): ComparedValue[] {
  const prepared = run.orders.flatMap((one) => run.progressOf(one).inDoubt).length;
  const completed = text('completed', '已完成');
  const bystanders = run.bystanders.filter((one) => succeeded(one) || !one.completion);
  const charged = bystanders.filter(succeeded).reduce((sum, one) => sum + amountOf(one), 0);
  const isResponseWrong = wrongResponse(run, order) !== undefined;
  return orderTable(run, order, names, (one) => unresolved(run, one), [
    ...(isResponseWrong && prepared === 0 ? [] : [compared(text('Prepared branches', '已准备的分支'), 0, prepared, 0)]),
    ...bystanders.map((one) =>
      compared(bystanderName(one), none, one.completion ? completed : text('still blocked', '仍被阻塞'), completed),
    ),
    // The balance is not final while a request is blocked.
    ...(bystanders.every(succeeded) ? [balanceRow(run, order, charged)] : []),
  ]);
}
