/** The task: a payment must succeed if the checkout service can know of a live instance. */
import { statesByService } from '../../common/run-model/history-indexes.ts';
import { indexByGroup } from '../../common/run-model/interval-index.ts';
import type { FaultInterval } from '../../common/run-model/model-types.ts';
import { endOf, isCall, observerLag, succeeded } from '../../common/run-model/operations.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { startTime } from '../../common/run-model/sorted-lists.ts';
import { text } from '../../common/text/text.ts';
import { type Call, callOf, type Model } from '../../engine/checkers/core/model/model.ts';
import type { Situation } from '../../engine/search/workload/situations.ts';
import type { Input } from '../../engine/search/workload/workload.ts';
import { servers } from './harness.ts';

export const allInstances = ['payments-1', 'payments-2', 'payments-3', 'payments-4'];
/** The longest delay that a payment must wait out, in milliseconds. It is well below the call timeout. */
export const slow = 800;

export interface State {
  /** The instance that took the last payment. */
  readonly last?: string | undefined;
}

/** What was true throughout an attempt to pay. */
export interface Attempt {
  readonly live: readonly string[];
  /** The list of each server that was reachable. */
  readonly lists: readonly (readonly string[])[];
  /** Whether neither server was reachable. */
  readonly isCutOff: boolean;
  /** Whether a fault in the checkout service or its calls excuses a failure. */
  readonly isDisturbed: boolean;
  /** The instance that confirmed the charge. */
  readonly by: string | undefined;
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
  read: (run) => [{ initial: {}, calls: attemptsIn(run) }],
};

function attemptsIn(run: RunModel): Call<Attempt>[] {
  const lastAttempts = new Map(run.named('pay').map((pay) => [Object(pay.args).id, pay]));
  const faultsOn = indexByGroup(
    run.faults,
    ({ target }) => target,
    startTime,
    (one) => (one.kind === 'sever' ? one.from : one.to),
  );
  const listsOn = statesByService(run.received, 'payments');
  return run.named('pay').map((pay) => {
    const during = { from: pay.from, to: endOf(pay) };
    const { from, to } = during;
    // An attempt may also fail because of an earlier fault, provided that the payment is retried.
    const since = { from: lastAttempts.get(Object(pay.args).id) === pay ? from : 0, to };
    const listOf = (server: string): string[] => {
      const lists = [listsOn(server).findLast({ to: from }), ...listsOn(server).filter({ from, to: to + observerLag })];
      return allInstances.filter((one) => lists.every((list) => list?.value?.includes(one)));
    };
    const isCut = (one: FaultInterval): boolean => one.kind === 'cut' && one.from <= from && one.to >= to;
    // An instance that is merely slow is no reason to give up early.
    const failsCall = ({ kind }: FaultInterval): boolean => kind === 'sever' || to - from > 0.9e6 * slow;
    const disturbances = [
      faultsOn('checkout').find(since, ({ kind }) => kind === 'kill' || kind === 'freeze'),
      ...allInstances.map((one) => faultsOn(one).find(during, (crash) => crash.from >= from)),
      ...allInstances.map((one) => faultsOn(`checkout>${one}`).find(since, failsCall)),
    ];
    const by = run.childrenOf(pay).find((one) => isCall(one) && succeeded(one))?.service;
    const call = callOf(pay, {
      live: allInstances.filter((one) => !faultsOn(one).find(during)),
      lists: servers.filter((server) => !faultsOn(`checkout>${server}`).find(since)).map(listOf),
      isCutOff: servers.every((server) => faultsOn(`checkout>${server}`).find(during, isCut)),
      isDisturbed: disturbances.some(Boolean),
      by,
    });
    return pay.completion ? { ...call, to, response: { value: by && succeeded(pay) ? 'paid' : 'failed' } } : call;
  });
}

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
