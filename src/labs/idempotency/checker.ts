/** Whether each payment was charged once, and every request with its key was told so. */

import { blame, blameCommands } from '../../checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../checkers/core/check-result.ts';
import { allOf } from '../../checkers/core/combine-checks.ts';
import { memoized } from '../../checkers/core/interval-index.ts';
import { formatList } from '../../checkers/core/message-formatting.ts';
import { lastCommandOf, type Operations, operationsOf } from '../../checkers/core/operations.ts';
import { commandOf } from '../../checkers/core/row-changes.ts';
import { checkMoneyConserved } from '../../checkers/transactions/money-conservation.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { formatMoney } from '../../protocol/money.ts';
import { type Text, text } from '../../protocol/text.ts';
import { shop } from '../../workloads/orders/shop-databases.ts';
import {
  type Charge,
  type CompletedRequest,
  chargeIdOf,
  chargesOf,
  completedRequests,
  describeResponse,
  moneyIn,
} from './payment-history.ts';
import { explainAbandonedKey, explainDoubleCharge } from './violation-causes.ts';

export function checkIdempotency(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkPayments(events), checkMoneyConserved(events, { held: moneyIn }));
}

type FirstCharge = (order: string) => Charge | undefined;

function checkPayments(events: readonly HistoryEvent[]): CheckResult {
  const operations = operationsOf(events);
  const [asked, charges] = [completedRequests(operations), chargesOf(events)];
  if (asked.length === 0)
    return inconclusive('nobody-answered', text('Nobody was answered.', '没有任何请求得到回答。'));
  const byOrder = Map.groupBy(charges, ({ order }) => order);
  const firstCharge: FirstCharge = (order) => byOrder.get(order)?.[0];
  const twice = findDoubleCharge(events, operations, charges, firstCharge);
  if (twice) return twice;
  const byKey = Map.groupBy(asked, ({ payment }) => payment.key);
  const owner = memoized((key: string) => ownerOf(byKey.get(key) ?? [], firstCharge, operations));
  for (const one of asked) {
    const wrong = checkResponse(events, operations, one, owner(one.payment.key), firstCharge(one.payment.order));
    if (wrong) return wrong;
  }
  return holds(asked, charges);
}

function findDoubleCharge(
  events: readonly HistoryEvent[],
  operations: Operations,
  charges: readonly Charge[],
  firstCharge: FirstCharge,
): CheckResult | undefined {
  const second = charges.find((charge) => firstCharge(charge.order) !== charge);
  const first = second && firstCharge(second.order);
  if (!first || !second) return undefined;
  const commands = [first, second].map(({ state }) => commandOf(operations, state));
  const cause = explainDoubleCharge(events, operations, first, second);
  const told = ({ amount, made, state }: Charge): { by: string; sum: string; at: string } => ({
    by: state.by ?? '?',
    sum: formatMoney(amount),
    at: formatDuration(made),
  });
  const [a, b] = [told(first), told(second)];
  return {
    outcome: 'violated',
    name: 'duplicate-effect',
    sentence: text(
      `Ann was charged twice for ${first.order}: ${a.sum} by ${a.by} at ${a.at}, and ${b.sum} by ${b.by} at ${b.at}.`,
      `Ann 的 ${first.order} 被扣了两次款：${a.at} 由 ${a.by} 扣了 ${a.sum}，${b.at} 由 ${b.by} 又扣了 ${b.sum}。`,
    ),
    ...(cause ? { cause } : {}),
    ...blameCommands(operations, ...commands),
    interval: { from: first.made, to: Math.max(first.made, second.made) },
  };
}

/** Judges what a request was told in the end. undefined: nothing is wrong with it. */
function checkResponse(
  events: readonly HistoryEvent[],
  operations: Operations,
  one: CompletedRequest,
  first: CompletedRequest,
  charge: Charge | undefined,
): CheckResult | undefined {
  const { payment, answer } = one;
  const { order, key, amount } = payment;
  const [sum, said] = [formatMoney(amount), describeResponse(answer)];
  const by = one.served?.invoke.process ?? 'balancer';
  const wrong = (name: string, sentence: Text, cause?: Text): CheckResult =>
    violated(operations, one, { name, sentence, ...(cause ? { cause } : {}) });

  const changed = changeOf(first.payment, payment, charge);
  if (changed) {
    if (answer.status === 422) return undefined;
    return wrong(
      'reused-key-accepted',
      text(
        `${key} came again ${changed.how.en}, and ${by} answered ${said} as if nothing were wrong.`,
        `${key} 再来的时候，${changed.how['zh-cn']}，${by} 却若无其事地回答 ${said}。`,
      ),
      text(`A key is for one request. ${changed.why.en}`, `一个 key 只能对应一个请求。${changed.why['zh-cn']}`),
    );
  }
  if (!charge && amount > shop.balances.ann && answer.status !== 201) {
    if (answer.status === 402) return undefined;
    return wrong(
      'answer-not-repeated',
      text(
        `There is not enough money for ${order}, but a request for it was answered with ${said}.`,
        `余额不够付 ${order}，得到的回答却是 ${said}。`,
      ),
      text(
        'A refusal is an answer, too: every request with this key has to get 402.',
        '拒绝也是一种回答：带着这个 key 的请求，都该得到 402。',
      ),
    );
  }
  if (!charge) {
    const sentence =
      answer.status === 201
        ? text(
            `${by} answered ${said} for ${order}, but nothing was charged.`,
            `${by} 对 ${order} 回答 ${said}，其实没有扣款。`,
          )
        : text(
            `${order} could not be paid: the last answer was ${said}.`,
            `${order} 付不了款：最后得到的回答是 ${said}。`,
          );
    return wrong(answer.status === 201 ? 'false-success' : 'never-succeeded', sentence, explainAbandonedKey(events));
  }
  if (charge.amount !== amount)
    return wrong(
      'wrong-amount',
      text(
        `${formatMoney(charge.amount)} was charged for ${order}, and not ${sum}.`,
        `${order} 扣了 ${formatMoney(charge.amount)}，应该扣的是 ${sum}。`,
      ),
    );
  if (chargeIdOf(answer) !== charge.id)
    return wrong(
      'answer-not-repeated',
      answer.status === 201
        ? text(
            `${order} is charged, but an answer of ${by} does not name that charge.`,
            `${order} 已经扣款，${by} 的回答里却不是这笔扣款的编号。`,
          )
        : text(
            `${order} is charged, but ${by} answered a request for it with ${said}.`,
            `${order} 已经扣款，${by} 却回答 ${said}。`,
          ),
      text(
        `Every request with this key has to get the first answer: 201, with charge ${charge.id}.`,
        `带着同一个 key 的请求，都该得到第一次的回答：201，扣款编号 ${charge.id}。`,
      ),
    );
  return undefined;
}

/** How a payment differs from the first with its key, and what there is to say of that; undefined: it is the same. */
function changeOf(
  first: CompletedRequest['payment'],
  { order, amount }: CompletedRequest['payment'],
  charge: Charge | undefined,
): { readonly how: Text; readonly why: Text } | undefined {
  if (first.amount !== amount) {
    const [before, sum, charged] = [
      formatMoney(first.amount),
      formatMoney(amount),
      charge && formatMoney(charge.amount),
    ];
    return {
      how: text(`with ${sum} instead of ${before}`, `金额从 ${before} 变成了 ${sum}`),
      why: text(
        `What was charged for ${order} is ${charged ?? 'nothing'}.`,
        `${order} 实际${charged ? `扣款 ${charged}` : '没有扣款'}。`,
      ),
    };
  }
  if (first.order === order) return undefined;
  return {
    how: text(`for ${order} instead of ${first.order}`, `订单从 ${first.order} 变成了 ${order}`),
    why: text('Compare all that it says, and not only its amount.', '要比较请求的全部内容，不能只看金额。'),
  };
}

/** The request whose key it is: the first; of those that came before that was answered, whichever was charged. */
function ownerOf(
  others: readonly CompletedRequest[],
  firstCharge: FirstCharge,
  operations: Operations,
): CompletedRequest {
  const first = others[0] as CompletedRequest;
  const answered = operations.get(first.op)?.completion?.time ?? 0;
  const charged = others.find(
    ({ op, payment }) =>
      (operations.get(op)?.invoke.time ?? 0) < answered && firstCharge(payment.order)?.amount === payment.amount,
  );
  return charged ?? first;
}

function violated(
  operations: Operations,
  { op, served }: CompletedRequest,
  found: Pick<CheckResult, 'name' | 'sentence' | 'cause'>,
): CheckResult {
  const guilty = served?.invoke.op;
  const last = guilty === undefined ? undefined : lastCommandOf(operations, guilty);
  const from = served?.invoke.time ?? operations.get(op)?.invoke.time ?? 0;
  return {
    outcome: 'violated',
    ...found,
    operations: guilty === undefined ? [op] : [guilty],
    // Who has sent nothing has no line: that of the call is the balancer's.
    ...(last === undefined ? {} : last === guilty ? { guilty } : blame(operations, last)),
    interval: { from, to: operations.get(op)?.completion?.time ?? from },
  };
}

function holds(asked: readonly CompletedRequest[], charges: readonly Charge[]): CheckResult {
  const paid = formatList(charges.map(({ order, amount }) => `${order} (${formatMoney(amount)})`));
  const refused = asked.some(({ answer }) => answer.status === 422);
  const rest = refused
    ? text(' The one for another amount was refused.', '金额变了的那个请求被拒绝了。')
    : text('', '');
  const sentence = text(
    `Charged once: ${paid.en}. Every request for that got the same answer.${rest.en}`,
    `只扣了一次款：${paid['zh-cn']}。同样的请求，得到的都是同一个回答。${rest['zh-cn']}`,
  );
  return passed('idempotent', sentence);
}
