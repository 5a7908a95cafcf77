/** Summarizes what Ann was charged, and what the idempotency key did about each duplicate. */

import { formatMoney } from '../../common/text/money.ts';
import { text } from '../../common/text/text.ts';
import { type CheckedRun, checkerCause, claim, type Explanation, type Summarizer } from '../../course/summarize-run.ts';
import { shop } from '../../course/workloads/orders/shop-databases.ts';
import { totalOf } from '../../course/workloads/summaries/customer-orders.ts';
import { answerOf, type ChargedKey, chargedKeys, finalDuplicate } from './charged-keys.ts';
import { describeDuplicate, explainDeduplication, explainSecondCharge } from './duplicate-explanations.ts';
import { type CompletedRequest, chargesOf, completedRequests } from './payment-history.ts';
import { moneyRows, responseRow } from './payment-values.ts';
import { findAbandonedKey } from './violation-causes.ts';

export const summarize: Summarizer = (run) => {
  const { events, model, verdict } = run;
  const charges = chargesOf(events);
  const keys = chargedKeys(run, charges);
  if (keys.length < charges.length) return undefined;
  if (verdict.outcome === 'holds') return chargedOnce(run, keys);
  if (verdict.name === 'duplicate-effect') return chargedAgain(run, keys);
  const request = completedRequests(model.operations).find(({ op, served }) =>
    verdict.operations.includes(served?.invoke.op ?? op),
  );
  if (!request) return undefined;
  const charged = keys.find(({ key }) => key === request.payment.key);
  return charged ? wrongResponse(charged, request) : notCharged(run, request);
};

function chargedOnce({ events }: CheckedRun, keys: readonly ChargedKey[]): Explanation | undefined {
  const charged = keys.findLast(finalDuplicate) ?? keys.at(-1);
  if (!charged) return undefined;
  const { order, amount, state } = charged.charge;
  const sum = formatMoney(amount);
  const values = moneyRows(events, order, amount);
  const duplicate = finalDuplicate(charged);
  if (!duplicate) {
    if (keys.some(({ duplicates }) => duplicates.length > 0)) return undefined;
    const sentence = text(
      'No request was repeated after its charge, so there was no duplicate to detect.',
      '扣款之后没有再出现重复的请求，因此无须去重。',
    );
    const consequence = text(`Ann paid ${sum} once for ${order}.`, `Ann 的 ${order} 只扣了一次款（${sum}）。`);
    return { consequence, reason: sentence, decisive: state, values };
  }
  return {
    consequence: text(
      `Ann paid ${sum} once for ${order}, despite a repeated request.`,
      `请求虽有重复，Ann 的 ${order} 只扣了一次款（${sum}）。`,
    ),
    ...explainDeduplication(charged, duplicate),
    values: [...values, responseRow(answerOf(charged.original), answerOf(duplicate), answerOf(duplicate))],
  };
}

function chargedAgain(run: CheckedRun, keys: readonly ChargedKey[]): Explanation | undefined {
  const byOrder = Map.groupBy(keys, ({ charge }) => charge.order);
  const second = keys.find((one) => byOrder.get(one.charge.order)?.[0] !== one);
  const first = second && byOrder.get(second.charge.order)?.[0];
  if (!first || !second) return undefined;
  const { order, amount } = first.charge;
  const trigger = describeDuplicate(first, second.original);
  const reason = explainSecondCharge(first, second);
  return {
    reason: reason ? [trigger, reason] : { ...trigger, ...checkerCause(run) },
    decisive: second.charge.state,
    values: moneyRows(run.events, order, amount),
  };
}

function wrongResponse(charged: ChargedKey, { payment, answer, served }: CompletedRequest): Explanation | undefined {
  const { events, model, verdict, charge, original } = charged;
  const isMismatch = verdict.name === 'reused-key-accepted';
  if (!served || served === original || !(isMismatch || verdict.name === 'answer-not-repeated')) return undefined;
  const { order, amount } = payment;
  const due = order === charge.order ? charge.amount : 0;
  const { status } = answer;
  const { process } = served.invoke;
  const paid = formatMoney(totalOf(chargesOf(events).filter((one) => one.order === order)));
  const asked = formatMoney(amount);
  const consequence =
    isMismatch && status === 201 && paid !== asked
      ? text(
          `Ann's payment of ${asked} for ${order} was confirmed, but she was charged ${paid}.`,
          `Ann 为 ${order} 支付 ${asked} 的请求返回成功，实际却扣了 ${paid}。`,
        )
      : text(
          `Ann paid ${paid} for ${order}, but a repeated request got the wrong response.`,
          `Ann 为 ${order} 付了 ${paid}，重复的请求却得到了错误的响应。`,
        );
  const reason = isMismatch
    ? text(
        `${process} did not detect that the idempotency key belonged to a different request, and returned ${status} instead of 422.`,
        `${process} 没有发现这个幂等键属于另一个请求，返回了 ${status}，而不是 422。`,
      )
    : text(
        `${process} returned a new ${status} response instead of the original one.`,
        `${process} 返回了新的 ${status} 响应，而不是第一次的响应。`,
      );
  const expected = isMismatch ? { status: 422, body: {} } : { status: 201, body: { charge: charge.id } };
  const blamed = model.operations.get(verdict.guilty ?? -1)?.invoke;
  return {
    consequence,
    reason: [describeDuplicate(charged, served), claim(reason, blamed)],
    decisive: model.parentOf(served)?.completion,
    values: [...moneyRows(events, order, due), responseRow(answerOf(original), answer, expected)],
  };
}

function notCharged(
  { events, model, verdict }: CheckedRun,
  { op, payment, answer }: CompletedRequest,
): Explanation | undefined {
  const { key, order, amount } = payment;
  const isConfirmed = verdict.name === 'false-success';
  if (!(isConfirmed || verdict.name === 'never-succeeded') || amount > shop.balances.ann) return undefined;
  const abandoned = findAbandonedKey(events, model.operations, key);
  const instance = abandoned?.killed.target;
  const reason = abandoned
    ? text(
        `${instance} claimed the idempotency key and crashed before charging. The claim was never released, and the last retry got ${answer.status}.`,
        `${instance} 占住幂等键后，还没扣款就宕机了。这个键一直没有释放，最后一次重试得到的是 ${answer.status}。`,
      )
    : verdict.sentence;
  return {
    consequence: isConfirmed
      ? text(
          `Ann's payment for ${order} was confirmed but never charged.`,
          `Ann 的 ${order} 显示付款成功，其实没有扣款。`,
        )
      : text(`Ann could not pay for ${order}.`, `Ann 的 ${order} 付不了款。`),
    reason: claim(reason, abandoned?.claim, abandoned?.killed),
    decisive: model.operations.get(op)?.completion,
    values: [
      ...moneyRows(events, order, amount),
      isConfirmed ? undefined : responseRow(undefined, answer, { status: 201, body: {} }),
    ],
  };
}
