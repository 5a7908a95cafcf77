/** The task: a payment must succeed if the checkout service can know of a live instance. */
import { text } from '../../common/text/text.ts';
import type { Model } from '../../engine/checkers/core/model/model.ts';
import type { Situation } from '../../engine/search/workload/situations.ts';
import type { Input } from '../../engine/search/workload/workload.ts';
import { servers } from './harness.ts';
import { type Attempt, attemptsIn } from './payment-attempts.ts';

export interface State {
  /** The instance that took the last payment. */
  readonly last?: string | undefined;
}

export const paymentModel: Model<State, Attempt> = {
  outcomes(state, { live, lists, isCutOff, isDisturbed, by }) {
    const known = isCutOff ? [state.last] : lists.flat();
    const mustSucceed = !isDisturbed && live.some((one) => known.includes(one));
    return ['paid', ...(mustSucceed ? [] : ['failed'])].map((result) => ({
      result,
      state: { last: by ?? state.last },
    }));
  },
  describeOperation: () => text('payment', '付款'),
  read: (run) => [{ initial: {}, calls: attemptsIn(run) }],
};

/** A payment, and what happens before it. */
export interface Request {
  readonly n: number;
  /** Whether the live instances deregister. They keep running. */
  readonly unlists?: boolean;
  /** Whether the servers are partitioned from each other until the payment ends. */
  readonly isPartitioned?: boolean;
  /** The first `started` instances start, and then all but the newest `kept` crash. */
  readonly started?: number;
  readonly kept?: number;
  readonly unreachable?: readonly string[];
}

const payment = (en: string, zh: string, before: Omit<Request, 'n'>): Input<Request> => ({
  description: text(en, zh),
  generate: (n) => ({ n, ...before }),
});

export const inputs = {
  ordinary: payment('a payment', '一笔付款', {}),
  scaled: payment('a payment after scaling out', '扩容后的一笔付款', { started: 2, kept: 2 }),
  replaced: payment('a payment after a failover', '实例被替换后的一笔付款', { started: 2, kept: 1 }),
};

export const boundaryInputs = {
  outage: payment('a payment while both servers are unreachable', '两台服务器都连不上时的一笔付款', {
    unreachable: servers,
  }),
  unlisted: payment('a payment while no instance is listed', '列表为空时的一笔付款', { unlists: true }),
  diverged: payment('a payment while only eureka-1 lists an instance', '只有 eureka-1 列出实例时的一笔付款', {
    unlists: true,
    isPartitioned: true,
    started: 2,
    kept: 1,
  }),
  crowded: payment('a payment after three crashes, without eureka-1', '三个实例宕机且连不上 eureka-1 时的付款', {
    started: 4,
    kept: 1,
    unreachable: ['eureka-1'],
  }),
};

export const situations: Readonly<Record<string, Situation<State, Attempt>>> = {
  outage: {
    description: text('Both servers are unreachable after an idle period.', '空闲一段时间之后，两台服务器都连不上。'),
    during: [['ordinary'], 'idle', ['outage'], ['outage'], ['unlisted'], ['outage'], ['replaced']],
    occurs: ({ request, state }) => request.isCutOff && state.last !== undefined,
  },
  diverged: {
    description: text(
      "One server's list is empty, and the other has a new instance.",
      '一台服务器的列表为空，另一台有新实例。',
    ),
    during: [['ordinary'], ['diverged'], ['outage']],
    occurs: ({ request: { lists } }) => lists[0]?.length === 1 && lists[1]?.length === 0,
  },
  crowded: {
    description: text('Only the last of four instances is live.', '四个实例中只有最后一个可用。'),
    during: [['ordinary'], ['crowded']],
    occurs: ({ request }) => request.live.length === 1,
  },
};
