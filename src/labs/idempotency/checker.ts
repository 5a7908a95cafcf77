/** Checks that each payment was charged exactly once, and that every request with its key got the right response. */

import { isDeepStrictEqual } from 'node:util';
import type { HistoryEvent } from '../../common/protocol/history.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatTimes } from '../../common/text/formatting.ts';
import { formatMoney } from '../../common/text/money.ts';
import { type Text, text } from '../../common/text/text.ts';
import { totalOf } from '../../course/workloads/summaries/customer-orders.ts';
import { blame, blameWrites } from '../../engine/checkers/core/blame.ts';
import {
  type CheckResult,
  inconclusive,
  type Proof,
  passed,
  violated,
} from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import { findMismatch, tooManyOrders, violationOf } from '../../engine/checkers/core/model/check-model.ts';
import { checkMoneyConserved } from '../../engine/checkers/transactions/money-conservation.ts';
import { paymentModel, subjectOf } from './model.ts';
import { isFinal } from './payment-calls.ts';
import {
  type Charge,
  type CompletedRequest,
  chargeIdOf,
  chargesOf,
  completedRequests,
  describeResponse,
  moneyIn,
} from './payment-history.ts';

export function checkIdempotency(events: readonly HistoryEvent[]): CheckResult {
  const run = runModelOf(events);
  const [requests, charges] = [completedRequests(run.operations), chargesOf(events)];
  const money = checkMoneyConserved(events, { held: moneyIn });
  if (requests.length === 0)
    return allOf(
      inconclusive('nobody-answered', text('No request received a response.', '没有任何请求得到响应。')),
      money,
    );
  const byOrder = Map.groupBy(charges, ({ order }) => order);
  const firstCharge: FirstCharge = (order) => byOrder.get(order)?.[0];
  const twice = findDoubleCharge(run, charges, firstCharge);
  if (twice) return twice;
  const found = findMismatch(paymentModel, subjectOf(run));
  const mismatch = found === 'too-many' ? undefined : found;
  const wrong = requests.find(
    (one) => one.op === mismatch?.call?.operation.op || !isFinal(one.answer) || isUnfounded(run, one, firstCharge),
  );
  const explained = wrong && explainResponse(run, wrong, requests, firstCharge);
  if (explained) return explained;
  if (mismatch && money.outcome !== 'violated')
    return violationOf(run, mismatch, mismatch.call ? undefined : 'wrong-balance');
  return allOf(found ? tooManyOrders : idempotent, money);
}

type FirstCharge = (order: string) => Charge | undefined;

/** Returns whether a response confirms a charge that had not been committed. */
function isUnfounded(run: RunModel, { op, payment, answer }: CompletedRequest, firstCharge: FirstCharge): boolean {
  const charge = firstCharge(payment.order);
  if (answer.status !== 201 || charge?.amount !== payment.amount) return answer.status === 201;
  const commit = run.reliableCauseOf(charge.state);
  const answered = run.operations.get(op)?.to ?? Infinity;
  return !!commit && commit.from > answered && isDeepStrictEqual(run.parentOf(commit)?.args, payment);
}

function findDoubleCharge(
  run: RunModel,
  charges: readonly Charge[],
  firstCharge: FirstCharge,
): CheckResult | undefined {
  const second = charges.find((charge) => firstCharge(charge.order) !== charge);
  const first = second && firstCharge(second.order);
  if (!first || !second) return undefined;
  const { order, amount } = first;
  const all = charges.filter((charge) => charge.order === order);
  const [paid, due] = [totalOf(all), amount].map(formatMoney);
  const sentence = text(
    `Ann was charged ${formatTimes(all.length)} for ${order}: ${paid} instead of ${due}.`,
    `Ann 的 ${order} 被扣了 ${all.length} 次款：应付 ${due}，实扣 ${paid}。`,
  );
  const interval = { from: first.made, to: Math.max(first.made, second.made) };
  const proof = { ...blameWrites(run, first.state, second.state), ids: [order], interval };
  return violated('duplicate-effect', sentence, proof);
}

/** Names what is wrong with a response. Returns undefined if the response matches its charge. */
function explainResponse(
  run: RunModel,
  one: CompletedRequest,
  requests: readonly CompletedRequest[],
  firstCharge: FirstCharge,
): CheckResult | undefined {
  const { payment, answer } = one;
  const { order, key, amount } = payment;
  const [sum, response] = [formatMoney(amount), describeResponse(answer)];
  const by = one.served?.invoke.process ?? 'balancer';
  const wrong = (name: string, sentence: Text, cause?: Text): CheckResult =>
    violated(name, sentence, {
      cause,
      ...blameHandler(run, one),
      ids: name === 'reused-key-accepted' ? [key, order] : [order],
    });

  const charge = firstCharge(order);
  const related = requests.filter((other) => other.payment.key === key);
  // A concurrent request can claim the key before the one that arrived first.
  const isCharged = ({ payment }: CompletedRequest): boolean => firstCharge(payment.order)?.amount === payment.amount;
  const first = related.find((other) => other.answer.status === 402) ?? related.find(isCharged) ?? related[0] ?? one;
  const changed = first.payment.amount !== amount || first.payment.order !== order;
  if (changed && answer.status !== 422) {
    const paid = formatMoney(charge?.amount ?? 0);
    const sentence =
      answer.status === 201 && paid !== sum
        ? text(
            `Ann's payment of ${sum} for ${order} was confirmed, but she was charged ${paid}.`,
            `Ann 为 ${order} 支付 ${sum} 的请求返回成功，实际却扣了 ${paid}。`,
          )
        : text(
            `${key} was reused for another payment, which got the response ${response}.`,
            `另一笔付款复用了 ${key}，得到的响应是 ${response}。`,
          );
    const cause = text(
      `${by} did not detect that the idempotency key belonged to a different request, and returned ${answer.status} instead of 422.`,
      `${by} 没有发现这个幂等键属于另一个请求，返回了 ${answer.status}，而不是 422。`,
    );
    return wrong('reused-key-accepted', sentence, cause);
  }
  if (!changed && first.answer.status === 402 && answer.status !== 402) {
    return wrong(
      'answer-not-repeated',
      text(
        `${order} was declined with 402, but ${by} returned ${response} for the same payment.`,
        `${order} 被以 402 拒绝，${by} 对同一笔付款却返回了 ${response}。`,
      ),
      text(
        'Declined payments must be idempotent too, so every request with this key must get 402.',
        '扣款被拒也要幂等：带着这个 key 的请求，都该得到 402。',
      ),
    );
  }
  if (!charge) {
    const sentence =
      answer.status === 201
        ? text(
            `Ann's payment for ${order} was confirmed but never charged.`,
            `Ann 的 ${order} 显示付款成功，其实没有扣款。`,
          )
        : text(
            `Ann could not pay for ${order}. The last response was ${response}.`,
            `Ann 的 ${order} 付不了款：最后得到的响应是 ${response}。`,
          );
    return wrong(answer.status === 201 ? 'false-success' : 'never-succeeded', sentence);
  }
  if (charge.amount !== amount)
    return wrong(
      'wrong-amount',
      text(
        `Ann was charged ${formatMoney(charge.amount)} for ${order} instead of ${sum}.`,
        `${order} 扣了 ${formatMoney(charge.amount)}，应该扣的是 ${sum}。`,
      ),
    );
  if (chargeIdOf(answer) !== charge.id)
    return wrong(
      'answer-not-repeated',
      answer.status === 201
        ? text(
            `Ann was charged for ${order}, but a response from ${by} does not contain that charge's ID.`,
            `${order} 已经扣款，${by} 的响应里却不是这笔扣款的编号。`,
          )
        : text(
            `Ann was charged for ${order}, but ${by} returned ${response}.`,
            `${order} 已经扣款，${by} 却返回 ${response}。`,
          ),
      text(
        `${by} did not return the original response. Every request with this key must get 201 with charge ID ${charge.id}.`,
        `${by} 没有返回第一次的响应。带着同一个 key 的请求，都该得到同一个响应：201，扣款编号 ${charge.id}。`,
      ),
    );
  if (!isUnfounded(run, one, firstCharge)) return undefined;
  return wrong(
    'false-success',
    text(
      `${by} returned 201 for ${order} before the charge was committed.`,
      `扣款还没有提交，${by} 就对 ${order} 返回了 201。`,
    ),
  );
}

function blameHandler(run: RunModel, { op, served }: CompletedRequest): Proof {
  const request = run.operations.get(op);
  const from = (served ?? request)?.invoke.time ?? 0;
  const last = run.childrenOf(served).at(-1);
  // Report no source line if the instance sent no commands. The only available line is in the load balancer.
  const blamed = last ? blame(run.operations, last.op) : served && { guilty: served.invoke.op };
  return { operations: [served?.invoke.op ?? op], ...blamed, interval: { from, to: request?.to ?? from } };
}

const idempotent = passed(
  'idempotent',
  text(
    'No payment was charged twice, and identical requests got the same response.',
    '没有重复扣款，同样的请求得到的都是同一个响应。',
  ),
);
