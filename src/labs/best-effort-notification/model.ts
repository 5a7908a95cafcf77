/**
 * The task, for one order. Its payment changes atomically. The order itself can lag behind for any length of time, and
 * `checkNotifications` requires the two to agree once the system has settled.
 */
import { text } from '../../common/text/text.ts';
import {
  earliestSave,
  explainUnsaved,
  isUnsavedAt,
  type Saving,
} from '../../course/workloads/messaging/saved-changes.ts';
import { type Call, callOf, type Model } from '../../engine/checkers/core/model/model.ts';
import { hasFaultAfter, isPaused, pauseFor, type Situation } from '../../engine/search/workload/situations.ts';
import { receiver } from './harness.ts';
import { paymentIn } from './tables.ts';

export interface State {
  readonly payment: 'paid' | 'refunded' | null;
}

export interface Asked extends Saving {
  readonly name: string;
}

export const paymentModel: Model<State, Asked> = {
  outcomes(state, { name, isUnsaved }) {
    if (isUnsaved) return [];
    if (name === 'pay') return [{ state: { payment: state.payment ?? 'paid' } }];
    if (name === 'refund') return state.payment ? [{ state: { payment: 'refunded' } }] : [];
    return [{ result: name === 'payment' ? state.payment : undefined, state }];
  },
  explain: explainUnsaved,
  read(run) {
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
        const from = stored.includes(one.name === 'pay' ? 'paid' : 'refunded')
          ? paidAt(requestedAt(one.name))
          : Infinity;
        if (from > call.to) return { ...call, request: { ...call.request, isUnsaved: true } };
        return from === Infinity ? call : { ...call, from: Math.max(from, call.from) };
      });
      return { id, initial: { payment: null }, calls, final: { payment: stored.at(-1) ?? null } };
    });
  },
};

/** The format of `payment` is up to the code, so this reads only plain requests whose response names one state or none. */
function lookupOf(call: Call<Asked>): Call<Asked> | [] {
  const { args, reply } = call.operation;
  const values = JSON.stringify(reply ?? null).replace(/"\w+":/g, '');
  const states = new Set(values.match(/(?<=")(paid|refunded)(?=")/g));
  const isEmpty = !/\w/.test(values.replaceAll('null', ''));
  if (!call.response || Object.keys(Object(args)).join() !== 'order' || (states.size !== 1 && !isEmpty)) return [];
  return { ...call, response: { value: [...states][0] ?? null } };
}

export const situations: Record<string, Situation<State, Asked>> = {
  refund: {
    description: text('A fault occurs while a refund is being notified.', '通知退款的过程中发生故障。'),
    before: [['ordinary'], 'settle'],
    during: [['refund'], 'settle'],
    faults: ['kill', 'hold:discard-once', 'reject:57P01'],
    at: ({ during }) => during !== 'refund',
    occurs: ({ request, from }, run) => request.name === 'refund' && hasFaultAfter(run, from),
  },
  duplicate: {
    description: text(
      'A notification arrives again while it is being handled.',
      '一条通知正在处理时，它又到达了一次。',
    ),
    during: [['ordinary'], 'settle'],
    process: receiver,
    faults: [pauseFor('duplicates')],
    at: (point) => point.during === 'notify' && isUnsavedAt(point),
    occurs: ({ request, from }, run) => request.name === 'notify' && isPaused(run, from),
  },
  lookup: {
    description: text('Reconciliation runs while a payment is being changed.', '付款正在变更时执行对账。'),
    during: [['ordinary'], 'settle', ['refund']],
    faults: [pauseFor('others')],
    at: (point) => /^(pay|refund)$/.test(point.during) && isUnsavedAt(point),
    others: ['reconcile'],
    occurs: (_, run) => run.named('reconcile').some(({ from }) => isPaused(run, from)),
  },
};
