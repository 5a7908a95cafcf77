/** Summarizes what Ann was charged, and what the idempotency key did about each duplicate. */

import type { RunModel } from '../../common/run-model/run-model.ts';
import { crashDuring } from '../../common/run-model/run-queries.ts';
import { formatMoney } from '../../common/text/money.ts';
import { text } from '../../common/text/text.ts';
import type { Claim } from '../../course/summarize-run.ts';
import { type CheckedRun, claim, type Explanation, type Summarizer } from '../../course/summarize-run.ts';
import { shop } from '../../course/workloads/orders/shop-databases.ts';
import { answerOf, type ChargedKey, chargedKeys, finalDuplicate, paymentKeyOf, recordsOf } from './charged-keys.ts';
import { describeDuplicate, explainDeduplication, explainSecondCharge } from './duplicate-explanations.ts';
import { type CompletedRequest, chargesOf, completedRequests } from './payment-history.ts';
import { moneyRows, responseRow } from './payment-values.ts';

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
  const [first, second] = keys.filter(({ charge }) => run.verdict.ids?.includes(charge.order));
  if (!first || !second) return undefined;
  const { order, amount } = first.charge;
  return {
    ...explainSecondCharge(first, second),
    decisive: second.charge.state,
    values: moneyRows(run.events, order, amount),
  };
}

function wrongResponse(charged: ChargedKey, { payment, answer, served }: CompletedRequest): Explanation | undefined {
  const { events, model, verdict, charge, original } = charged;
  const isMismatch = verdict.name === 'reused-key-accepted';
  if (!served || served === original || !(isMismatch || verdict.name === 'answer-not-repeated')) return undefined;
  const { order } = payment;
  const due = order === charge.order ? charge.amount : 0;
  const expected = isMismatch ? { status: 422, body: {} } : { status: 201, body: { charge: charge.id } };
  return {
    reason: [describeDuplicate(charged, served), verdict.cause],
    evidence: [model.operations.get(verdict.guilty ?? -1)],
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
  if (!isConfirmed && verdict.name !== 'never-succeeded') return undefined;
  return {
    reason: explainAbandonedKey(model, key),
    decisive: model.operations.get(op)?.completion,
    values: [
      ...(amount > shop.balances.ann ? [] : moneyRows(events, order, amount)),
      isConfirmed
        ? undefined
        : responseRow(undefined, answer, { status: amount > shop.balances.ann ? 402 : 201, body: {} }),
    ],
  };
}

/** Finds the crash of the instance that claimed `key`. Returns undefined unless the claim outlasted the run. */
export function explainAbandonedKey(model: RunModel, key: string): Claim | undefined {
  const records = recordsOf(model, key);
  const record = records[records.findLastIndex(({ value }) => value === null) + 1];
  if (!record) return undefined;
  const [crash] = [...model.operations.values()]
    .filter((one) => paymentKeyOf(one) === key && one.from <= record.time && (record.by ?? one.process) === one.process)
    .flatMap((one) => crashDuring(model, one) ?? []);
  const sentence = text(
    `${crash?.target} claimed the idempotency key and crashed before charging. The claim was never released, so no other instance could take over.`,
    `${crash?.target} 占住幂等键后，还没扣款就宕机了。这个键一直没有释放，其他实例无法接管。`,
  );
  return crash && claim(sentence, record, crash);
}
