/** The task: each Try, Confirm and Cancel takes effect at one moment, however often and however late it arrives. */
import { formatMoney } from '../../common/text/money.ts';
import { text } from '../../common/text/text.ts';
import { adding, disturbedAt, type Shop, shopIn } from '../../course/workloads/orders/model.ts';
import type { ShopOrder } from '../../course/workloads/orders/order-inputs.ts';
import { limits, sellingOut } from '../../course/workloads/orders/order-situations.ts';
import { callOf, type Model, type Outcome } from '../../engine/checkers/core/model/model.ts';
import type { FaultCase } from '../../engine/search/fault-case-plan.ts';
import type { Situation } from '../../engine/search/workload/situations.ts';
import { realIdleMs } from '../../engine/search/workload/workload-run.ts';

/** A 'released' branch had a reservation when it was canceled. A 'blocked' one did not. */
type Phase = 'new' | 'refused' | 'tried' | 'confirmed' | 'released' | 'blocked';

export interface State extends Shop {
  readonly branches: Readonly<Record<string, Phase>>;
}

export interface Asked extends ShopOrder {
  readonly name: string;
  /** The result that counts as a refusal, because a Try may refuse with anything but 'tried'. */
  readonly refusal: unknown;
  /** Whether a fault or its own Cancel may have made a Try refuse, whether or not it reserved the money. */
  readonly mayRefuse: boolean;
}

const service = 'account-service';

export const accountModel: Model<State, Asked> = {
  outcomes(state, { name, id, customer, amount, refusal, mayRefuse }) {
    const phase = state.branches[id];
    const become = (result: unknown, next = phase, changes: Shop['totals'] = {}): Outcome<State>[] => {
      const after = adding(state, changes);
      return after && next ? [{ result, state: { ...after, branches: { ...state.branches, [id]: next } } }] : [];
    };
    const [own, isEnded] = [`account/${customer}`, phase === 'confirmed' || phase === 'released'];
    if (name === 'confirm') {
      if (phase === 'tried') return become({ state: 'confirmed' }, 'confirmed', { 'account/shop': amount });
      return phase === 'confirmed' ? become({ state: 'confirmed' }) : [];
    }
    if (name === 'cancel') {
      if (phase === 'tried') return become({ state: 'cancelled' }, 'released', { [own]: amount });
      return become({ state: 'cancelled' }, isEnded ? phase : 'blocked');
    }
    // A late duplicate may repeat the original result or report how the branch ended.
    if (isEnded) return become(undefined);
    if (phase === 'blocked') return become(refusal);
    const reserve = (result: unknown): Outcome<State>[] =>
      become(result, 'tried', phase === 'tried' ? {} : { [own]: -amount });
    const accepted = reserve({ state: 'tried' });
    // A refusal may stand even if the money has become available since.
    const canRefuse = phase !== 'tried' && (mayRefuse || phase === 'refused' || accepted.length === 0);
    return [...accepted, ...(canRefuse ? become(refusal, 'refused') : []), ...(mayRefuse ? reserve(refusal) : [])];
  },
  describeOperation: ({ name, id, amount }) =>
    text(`'${name}' for ${id} (${formatMoney(amount)})`, `${id}（${formatMoney(amount)}）的 ${name}`),
  explain: ({ request, response }) =>
    request.name === 'try' && Object(response?.value).state !== 'tried' ? { name: 'needless-refusal' } : undefined,
  read(run) {
    // A pause of less than 100 ms only orders the commands of concurrent requests.
    const real = run.faults.filter(({ kind, from, to }) => kind !== 'stop' || to - from > 100e6);
    const faults = real.filter(({ target }) => target !== 'coordinator');
    const disturbed = disturbedAt(run, faults);
    const received = [...run.operations.values()].filter((one) => one.process === service && one.service === undefined);
    const byBranch = Map.groupBy(received, ({ args }) => Object(args).branch);
    const calls = received.map((operation) => {
      const { name, args, outcome, reply, to = Infinity } = operation;
      const own = byBranch.get(Object(args).branch) ?? [];
      const refusal = outcome === 'ok' && Object(reply).state !== 'tried' ? reply : { state: 'refused' };
      // A Cancel may close its branch in one step and release the money in another.
      const mayRefuse = disturbed <= to || own.some((one) => one.name === 'cancel' && one.from <= to);
      const call = callOf<Asked>(operation, { ...Object(args).request, name, refusal, mayRefuse });
      // An error cancels the order just as a refusal does.
      const isRefusal = operation === own[0] && outcome === 'info' && !mayRefuse;
      return isRefusal ? { ...call, to, response: { value: refusal } } : call;
    });
    const branches = Object.fromEntries(calls.map(({ request }) => [request.id, 'new' as const]));
    return [{ initial: { ...shopIn(run.states), branches }, calls }];
  },
};

const pause: FaultCase = { id: 'stop', until: { most: realIdleMs } };

/** Pauses the coordinator once it has logged its decision, so that a reservation stays open in a healthy service. */
const whileReserved = {
  process: 'coordinator',
  faults: [{ ...pause, meanwhile: ['time', 'others', 'duplicates'] }],
  at: ({ command }) => command.startsWith('UPDATE'),
  others: ['excess', 'whole'],
} satisfies Partial<Situation>;

export const situations: Record<string, Situation<State, Asked>> = {
  limits,
  'selling-out': {
    ...sellingOut,
    faults: ['hold:discard-once', { ...pause, meanwhile: ['others'], appliesAt: ({ effect }) => effect === 'reads' }],
    others: ['whole', 'ordinary'],
  },
  competing: {
    ...whileReserved,
    description: text(
      'A Try is repeated after other orders took the rest of the money.',
      '其他订单用掉剩余的钱之后，Try 再次到达。',
    ),
    during: [['half']],
    occurs: ({ request: { name, id, customer }, state }) =>
      name === 'try' && state.branches[id] === 'tried' && state.totals[`account/${customer}`] === 0,
  },
  'money-returns': {
    ...whileReserved,
    description: text(
      'A refused Try is repeated after the money has become available.',
      '钱重新可用之后，被拒绝的 Try 再次到达。',
    ),
    during: [['tooMany']],
    occurs: ({ request: { name, id, customer, amount }, state }) =>
      name === 'try' &&
      state.branches[id] === 'blocked' &&
      customer === 'bob' &&
      amount <= (state.totals['account/bob'] ?? 0),
  },
};
