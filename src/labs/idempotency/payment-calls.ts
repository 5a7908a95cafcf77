/** Reads the payments and top-ups of a history as the calls that the model judges. */
import type { RunModel } from '../../common/run-model/run-model.ts';
import { type Call, callOf } from '../../engine/checkers/core/model/model.ts';
import type { Answer, Payment } from './charge.ts';
import { chargeIdOf, chargesOf } from './payment-history.ts';

/** A top-up, or a payment. In a history, `charge` is the ID that the database gave to the order's charge. */
export type Request =
  | { readonly amount: number }
  | (Payment & { readonly charge?: string | undefined; readonly isClaim?: true });

/** An error or a 409 leaves the outcome unknown. */
export const isFinal = (answer: Answer | undefined): boolean =>
  !!answer && answer.status < 500 && answer.status !== 409;

export function callsIn(run: RunModel): Call<Request>[] {
  const ids = new Map(chargesOf(run.received).map(({ order, id }) => [order, id]));
  const calls = run.requests.map((one): Call<Request> => {
    const [request, answer] = [one.args as Payment, one.reply as Answer];
    const charge = answer && chargeIdOf(answer);
    const call = callOf(one, { ...request, charge: ids.get(request.order) ?? charge });
    if (one.name !== 'pay') return call;
    if (!isFinal(answer)) return { ...call, to: Infinity, response: undefined };
    return { ...call, response: { value: { status: answer.status, charge } } };
  });
  // A key can be claimed in a step of its own, by the earliest of several equal requests. Only a 422 reveals that.
  const reused = new Set(
    calls.flatMap(({ request, operation }) => (Object(operation.reply).status === 422 ? Object(request).key : [])),
  );
  const contested = calls.filter(({ request }) => 'key' in request && reused.has(request.key)).toReversed();
  const earliest = new Map(contested.map((call) => [JSON.stringify(call.operation.args), call]));
  const claim = { to: Infinity, response: undefined };
  return calls.concat(
    [...earliest.values()].map((one) => ({ ...one, ...claim, request: { ...one.request, isClaim: true } })),
  );
}
