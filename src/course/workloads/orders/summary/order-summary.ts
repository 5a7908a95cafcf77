/** Summarizes the runs of the bookshop labs, and describes the results that they have in common. */

import { formatMoney } from '../../../../common/text/money.ts';
import { counted, type Text, text } from '../../../../common/text/text.ts';
import {
  type CheckedRun,
  type Claim,
  type Explanation,
  firstMatch,
  type Rule,
  type Summarizer,
} from '../../../summarize-run.ts';
import { totalOf } from '../../summaries/customer-orders.ts';
import { isPaid, type Order, type OrderRun } from './order-run.ts';
import { type OrderTable, type OutcomeNames, orderTable } from './order-values.ts';

/** The parts of a summary that depend on the lab's protocol. */
interface OrderLab<O extends Order> extends OrderTable<O> {
  ordersOf(run: CheckedRun): O[];
  readonly protections: readonly Rule<OrderRun<O>, O>[];
  failureRules(run: OrderRun<O>, order: O): readonly Rule<OrderRun<O>, O>[];
  /** Finds the order that one of the lab's own checks rejected. */
  blamedOrder(run: OrderRun<O>): O | undefined;
  describeDamage(run: OrderRun<O>, order: O): Claim | undefined;
  /** By default, a passing run is described by what the customer paid. */
  describeSuccess?(order: O): Text | undefined;
}

export function orderSummarizer<O extends Order>(lab: OrderLab<O>): Summarizer {
  const damageOf = (run: OrderRun<O>, order: O): Claim | undefined =>
    run.verdict.name === 'needless-refusal'
      ? run.verdict.sentence
      : (wrongResponse(run, order) ?? lab.describeDamage(run, order));
  return (checked) => {
    const run = { ...checked, orders: lab.ordersOf(checked) };
    const failed = run.verdict.outcome === 'violated';
    const blamed = failed ? (citedOrder(run) ?? lab.blamedOrder(run)) : undefined;
    const found = failed
      ? blamed && firstMatch(run, [...lab.failureRules(run, blamed), checkerExplanation], [blamed])
      : firstMatch(run, lab.protections, run.orders);
    if (!found) return undefined;
    const order = found.subject;
    const consequence = failed
      ? damageOf(run, order)
      : (lab.describeSuccess?.(order) ?? correctPayments(run, order, lab.names));
    const values = orderTable(run, order, lab, found);
    // The values disagree with the verdict if, for example, a search accepts an order that is in progress.
    if (consequence && values.some(({ wrong }) => wrong) === failed) return { consequence, ...found, values };
    return failed ? found : undefined;
  };
}

/** Returns the order that failed the atomicity check or was refused needlessly. */
function citedOrder<O extends Order>({ orders, verdict: { name = '', ids, operations } }: OrderRun<O>): O | undefined {
  if (name === 'needless-refusal') return orders.find(({ request }) => operations.includes(request.invoke.op));
  return orders.find(({ id }) => ['half-done', 'false-success', 'false-refusal'].includes(name) && ids?.includes(id));
}

/** Keeps the checker's cause and line for a result that no rule matches. */
function checkerExplanation({ verdict, model }: OrderRun, order: Order): Explanation {
  const { invoke, completion } = order.request;
  const sentNothing = order.said && model.childrenOf(order.request).length === 0;
  const reason = sentNothing
    ? text(
        `The coordinator responded to ${order.id} without contacting any participant.`,
        `协调者没有联系任何参与者，就返回了 ${order.id} 的结果。`,
      )
    : undefined;
  return {
    reason,
    decisive: model.operations.get(verdict.guilty ?? -1)?.invoke ?? completion ?? invoke,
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
    default:
      return undefined;
  }
}

/** Describes what the customer paid in a passing run. */
function correctPayments(run: OrderRun, { id, customer, buyer }: Order, { done, refused }: OutcomeNames): Text {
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
          ` and nothing for ${counted(unpaid, `${refused.en.replace(' ', '-')} order`)}`,
          `，${unpaid} 笔${refused['zh-cn']}的订单分文未付`,
        );
  return text(
    `${buyer} paid ${total} for ${counted(paid.length, `${done.en} order`)}${rest.en}.`,
    `${buyer} 为 ${paid.length} 笔${done['zh-cn']}的订单支付了 ${total}${rest['zh-cn']}。`,
  );
}
