/** The task: the first request with a key claims it, and is charged or declined. That decides every later response. */
import type { RunModel } from '../../common/run-model/run-model.ts';
import { formatMoney } from '../../common/text/money.ts';
import { text } from '../../common/text/text.ts';
import { describeShop } from '../../course/workloads/orders/model.ts';
import { type Model, matches, type Subject } from '../../engine/checkers/core/model/model.ts';
import { same } from '../../engine/search/workload/script.ts';
import { pauseFor, type Situation } from '../../engine/search/workload/situations.ts';
import type { Input } from '../../engine/search/workload/workload.ts';
import type { Payment } from './charge.ts';
import { callsIn, type Request } from './payment-calls.ts';

export interface State {
  readonly ann: number;
  readonly bob: number;
  readonly shop: number;
  readonly keys: Readonly<Record<string, { order: string; amount: number; result?: object }>>;
}

export const paymentModel: Model<State, Request> = {
  outcomes(state, request) {
    const { ann, bob, keys } = state;
    if (!('key' in request)) return [{ state: { ...state, ann: ann + request.amount, bob: bob - request.amount } }];
    const { key, order, amount, charge, isClaim } = request;
    const first = keys[key] ?? { order, amount };
    if (isClaim) return [{ state: { ...state, keys: { ...keys, [key]: first } } }];
    if (first.order !== order || first.amount !== amount) return [{ result: { status: 422 }, state }];
    if (first.result) return [{ result: first.result, state }];
    const [result, left] = ann < amount ? [{ status: 402 }, ann] : [{ status: 201, charge }, ann - amount];
    return [{ result, state: { ...state, ann: left, keys: { ...keys, [key]: { order, amount, result } } } }];
  },
  describeOperation(request) {
    const sum = formatMoney(request.amount);
    if (!('key' in request)) return text(`top-up of ${sum}`, `充值 ${sum}`);
    return text(`payment of ${sum} with ${request.key}`, `用 ${request.key} 支付 ${sum}`);
  },
  describeState: ({ ann, bob, shop }) => describeShop({ totals: { ann, bob, shop } }),
  read: (run) => [subjectOf(run)],
};

export function subjectOf(run: RunModel): Subject<State, Request> {
  const balancesAt = (i: number): Omit<State, 'keys'> => {
    const of = (owner: string): number => JSON.parse(run.statesOf(`account/${owner}`).at(i)?.value ?? '{}').balance;
    return { ann: of('ann'), bob: of('bob'), shop: of('shop') };
  };
  return { initial: { ...balancesAt(0), keys: {} }, calls: callsIn(run), final: balancesAt(-1) };
}

const payment = (n: number): Payment => ({
  key: `key-${n}`,
  order: `order-${n}`,
  customer: 'ann',
  amount: 10 + (n % 50),
});

const paying = (en: string, zh: string, amountFor: (balance: number) => number): Input<Request, State> => ({
  description: text(en, zh),
  generate: (n, _, state) => ({ ...payment(n), amount: Math.max(1, amountFor(state().ann)) }),
});

/** Reuses the latest new key. */
const reusing = (en: string, zh: string, change: (original: Payment, fresh: Payment) => object): Input<Request> => ({
  description: text(en, zh),
  dependent: true,
  generate(n, earlier) {
    const original = { ...payment(n), ...earlier.findLast((one, i) => 'key' in one && one.key === `key-${i + 1}`) };
    return { ...original, ...change(original, payment(n)) };
  },
});

export const inputs = {
  otherAmount: reusing('the same key with another amount', '同一个键、不同金额的请求', (_, { amount }) => ({ amount })),
  otherOrder: reusing('the same key for another order', '同一个键、不同订单的请求', (_, { order }) => ({ order })),
  ordinary: { description: text('a payment', '一笔付款'), generate: payment },
  declined: paying('a payment that Ann cannot afford', '一笔余额不足的付款', (balance) => balance + 1),
};

export const boundaryInputs = {
  whole: paying('a payment of the whole balance', '用尽全部余额的付款', (balance) => balance),
  retry: reusing('a duplicate of the payment', '这笔付款的重复请求', () => ({})),
  shifted: reusing(
    'the same key with a digit moved from the amount to the order',
    '同一个键、金额的首位数字移到订单号末尾的请求',
    ({ order, amount }) => ({
      order: order + String(amount)[0],
      amount: Number(String(amount).slice(1)) || 1,
    }),
  ),
  topUp: { description: text('a top-up', '一次充值'), generate: () => ({ amount: 100 }) },
  lock: {
    description: text('a transaction that locks the account', '锁住账户的事务'),
    generate: () => ({ amount: 0 }),
  },
};

export const situations: Record<string, Situation<State, Request>> = {
  'top-up': {
    description: text('A declined payment is repeated after a top-up.', '充值之后，被拒绝的付款再次到达。'),
    during: ['declined', 'topUp', 'retry', 'ordinary', 'shifted', 'whole', same, 'otherAmount', 'ordinary'].map(
      (one) => [one],
    ),
    occurs: ({ request, state }) =>
      'key' in request && request.amount <= state.ann && matches({ status: 402 }, state.keys[request.key]?.result),
  },
  'whole-balance': {
    description: text('A fault occurs while the whole balance is being paid.', '正在支付全部余额时发生故障。'),
    during: [['whole']],
    faults: [
      'hold:discard-once',
      { ...pauseFor('others'), appliesAt: ({ side, effect }) => side === 'after' && effect === 'reads' },
    ],
    others: [same],
    occurs: ({ request, state }, run) => request.amount === state.ann && run.faultsOf('hold').length > 0,
  },
  queue: {
    description: text('Payments arrive while the account is locked.', '账户被锁住期间，有多笔付款到达。'),
    during: [['lock']],
    process: 'bank',
    faults: [pauseFor('others')],
    at: ({ uncommitted, effect }) => uncommitted === true && !effect,
    others: ['whole', 'retry', 'ordinary'],
    occurs: ({ request, faults, meanwhile }) => request.amount === 0 && faults.length > 0 && meanwhile.length > 1,
  },
};
