/**
 * The task, for one order. Its payment changes atomically. The order itself can lag behind for any length of time, and
 * `checkNotifications` requires the two to agree once the system has settled.
 */
import { text } from '../../common/text/text.ts';
import { explainUnsaved, isUnsavedAt } from '../../course/workloads/messaging/saved-changes.ts';
import type { Model } from '../../engine/checkers/core/model/model.ts';
import { hasFaultAfter, isPaused, pauseFor, type Situation } from '../../engine/search/workload/situations.ts';
import { receiver } from './harness.ts';
import { type Asked, paymentsIn } from './payment-calls.ts';

export interface State {
  readonly payment: 'paid' | 'refunded' | null;
}

export const paymentModel: Model<State, Asked> = {
  outcomes(state, { name, isUnsaved }) {
    if (isUnsaved) return [];
    if (name === 'pay') return [{ state: { payment: state.payment ?? 'paid' } }];
    if (name === 'refund') return state.payment ? [{ state: { payment: 'refunded' } }] : [];
    return [{ result: name === 'payment' ? state.payment : undefined, state }];
  },
  describeOperation: ({ name }, id) => text(`${name}() for ${id}`, `${name}(${id})`),
  describeState: ({ payment }) =>
    payment ? text(`the payment state '${payment}'`, `付款状态为 ${payment}`) : text('no payment', '没有付款'),
  explain: explainUnsaved,
  read: (run) =>
    paymentsIn(run).map(({ id, calls, payment }) => ({ id, initial: { payment: null }, calls, final: { payment } })),
};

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
