/** Reads the requests about each order's payment from a history, as the calls that the model judges. */

import type { RunModel } from '../../common/run-model/run-model.ts';
import { earliestSave, type Saving } from '../../course/workloads/messaging/saved-changes.ts';
import { type Call, callOf } from '../../engine/checkers/core/model/model.ts';
import { paymentIn } from './tables.ts';

export interface Asked extends Saving {
  readonly name: string;
}

export function paymentsIn(run: RunModel): { id: string; calls: Call<Asked>[]; payment: 'paid' | 'refunded' | null }[] {
  const paidAt = earliestSave(run, ({ service, args }) => service === 'accounts' && /payment/i.test(String(args)));
  const receivedAt = earliestSave(run, ({ service }) => service === 'orders');
  const all = ['pay', 'refund', 'payment', 'notify'].flatMap((name) => run.named(name));
  return [...Map.groupBy(all, ({ args }) => String(Object(args).order ?? Object(args).key))].map(([id, own]) => {
    const stored = run.statesOf(`payment/${id}`).map((state) => paymentIn(state)?.status ?? null);
    const requestedAt = (name: string): number => own.find((one) => one.name === name)?.from ?? Infinity;
    const calls = own.flatMap((one): Call<Asked> | [] => {
      const call = callOf<Asked>(one, { name: one.name });
      if (one.name === 'payment') return lookupOf(call);
      if (one.name === 'notify') {
        const since = requestedAt(Object(one.args).body === 'refunded' ? 'refund' : 'pay');
        // The receiver may ignore a payment that has been refunded since.
        const isOutdated = since < requestedAt('refund') && requestedAt('refund') < call.to;
        const isUnsaved = since < call.to && !isOutdated && receivedAt(since) > call.to;
        return call.response ? { ...call, request: { ...call.request, isUnsaved } } : [];
      }
      const from = stored.includes(one.name === 'pay' ? 'paid' : 'refunded') ? paidAt(requestedAt(one.name)) : Infinity;
      if (from > call.to) return { ...call, request: { ...call.request, isUnsaved: true } };
      return from === Infinity ? call : { ...call, from: Math.max(from, call.from) };
    });
    return { id, calls, payment: stored.at(-1) ?? null };
  });
}

/** The format of `payment` is up to the code, so this reads only plain requests whose response names one state or none. */
function lookupOf(call: Call<Asked>): Call<Asked> | [] {
  const { args, reply } = call.operation;
  const values = JSON.stringify(reply ?? null).replace(/"\w+":/g, '');
  const states = new Set(values.match(/(?<=")(paid|refunded)(?=")/g));
  const isEmpty = !/\w/.test(values.replaceAll('null', ''));
  if (!call.response || Object.keys(Object(args)).join() !== 'order' || (states.size !== 1 && !isEmpty)) return [];
  return { ...call, response: { value: [...states][0] ?? null } };
}
