/** Assembles a summary, and describes the results that all bookshop labs have in common. */

import { formatMoney } from '../../../../common/protocol/money.ts';
import type { ComparedValue, RunSummary } from '../../../../common/protocol/run-summary.ts';
import { type Text, text } from '../../../../common/protocol/text.ts';
import { childrenOf } from '../../../../common/run-model/operations.ts';
import { formatCount } from '../../../../engine/checkers/core/message-formatting.ts';
import { firstNonAtomic } from '../../../../engine/checkers/transactions/atomicity.ts';
import { totalOf } from '../../summaries/customer-orders.ts';
import { type Explanation, toSummary } from '../../summaries/explanation.ts';
import { isPaid, type Order, type OrderRun } from './order-run.ts';
import type { OutcomeNames } from './order-values.ts';

/** The reason for a run's result, with the events that support it. */
export interface Finding extends Omit<Explanation, 'sentences'> {
  readonly order: Order;
  readonly explanation: Text;
}

/** Explains an order's result, or returns undefined if the history does not match the rule. */
export type Rule<Run> = (run: Run, order: Order) => Finding | undefined;

/** Applies the first rule that matches any of the orders. */
export function firstFinding<Run extends OrderRun>(
  run: Run,
  rules: readonly Rule<Run>[],
  orders: readonly Order[] = run.orders,
): Finding | undefined {
  for (const rule of rules) {
    for (const order of orders) {
      const finding = rule(run, order);
      if (finding) return finding;
    }
  }
  return undefined;
}

/** Returns undefined if the values disagree with the verdict, as when a search accepts an order that is in progress. */
export function buildSummary(
  { verdict }: OrderRun,
  consequence: Text | undefined,
  finding: Finding,
  values: ComparedValue[],
): RunSummary | undefined {
  if (!consequence || values.some(({ wrong }) => wrong) !== (verdict.outcome === 'violated')) return undefined;
  return toSummary(consequence, { ...finding, sentences: [finding.explanation] }, values);
}

/** Returns the order that failed the atomicity check or was refused needlessly. */
export function citedOrder({ orders, verdict }: OrderRun): Order | undefined {
  if (verdict.name === 'needless-refusal')
    return orders.find(({ request }) => verdict.operations.includes(request.invoke.op));
  return ['half-done', 'false-success', 'false-refusal'].includes(verdict.name ?? '')
    ? firstNonAtomic(orders)
    : undefined;
}

/** Uses the checker's explanation for a result that no rule matches. */
export function checkerFinding({ verdict, operations }: OrderRun, order: Order): Finding {
  const { invoke, completion } = order.request;
  const sentNothing = order.said && childrenOf(operations, invoke.op).length === 0;
  const explanation = sentNothing
    ? text(
        `The coordinator responded to ${order.id} without contacting any participant.`,
        `协调者没有联系任何参与者，就返回了 ${order.id} 的结果。`,
      )
    : (verdict.cause ?? verdict.sentence);
  return {
    order,
    explanation,
    decisive: operations.get(verdict.guilty ?? -1)?.invoke ?? completion ?? invoke,
    evidence: [completion],
  };
}

/** Describes an order whose databases agree with each other, but whose response is wrong. */
export function wrongResponse({ verdict }: OrderRun, { id, buyer }: Order): Text | undefined {
  switch (verdict.name) {
    case 'false-success':
      return text(
        `${buyer} was told that ${id} succeeded, but it never took effect.`,
        `${buyer} 被告知 ${id} 已成功，其实订单没有生效。`,
      );
    case 'false-refusal':
      return text(
        `${buyer} was told that ${id} failed, but was charged for it.`,
        `${buyer} 被告知 ${id} 已失败，却被扣了款。`,
      );
    case 'needless-refusal':
      return text(
        `${buyer}'s ${id} was refused, although it could have been fulfilled.`,
        `${buyer} 的 ${id} 本可以完成，却被拒绝了。`,
      );
    default:
      return undefined;
  }
}

/** Describes what the customer paid in a passing run. */
export function correctPayments(run: OrderRun, { id, customer, buyer }: Order, { done, refused }: OutcomeNames): Text {
  const orders = run.orders.filter((order) => order.customer === customer);
  const paid = orders.filter(isPaid);
  const [total, unpaid] = [formatMoney(totalOf(paid)), orders.length - paid.length];
  if (paid.length === 0) {
    const which = unpaid === 1 ? text(`${id} was`, `${id} `) : text(`${unpaid} orders were`, `${unpaid} 笔订单`);
    return text(
      `${which.en} ${refused.en}, and ${buyer} paid nothing for ${unpaid === 1 ? 'it' : 'them'}.`,
      `${which['zh-cn']}${refused['zh-cn']}，${buyer} 没有为此付款。`,
    );
  }
  const rest =
    unpaid === 0
      ? text('', '')
      : text(
          ` and nothing for ${formatCount(unpaid, `${refused.en.replace(' ', '-')} order`)}`,
          `，${unpaid} 笔${refused['zh-cn']}的订单分文未付`,
        );
  return text(
    `${buyer} paid ${total} for ${formatCount(paid.length, `${done.en} order`)}${rest.en}.`,
    `${buyer} 为 ${paid.length} 笔${done['zh-cn']}的订单支付了 ${total}${rest['zh-cn']}。`,
  );
}
