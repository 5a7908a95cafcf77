/** The fault search for the payment service. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { shop } from '../../course/workloads/orders/shop-databases.ts';
import { maxAttempts } from '../../course/workloads/services/service-search.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { FaultCase } from '../../engine/search/fault-case-plan.ts';
import { hasEffect } from '../../engine/search/injection-points.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { same } from '../../engine/search/workload/script.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import type { Answer } from './charge.ts';
import { checkIdempotency } from './checker.ts';
import { balancerName, instances } from './instances.ts';
import { boundaryInputs, inputs, paymentModel, type State, situations } from './model.ts';
import { isFinal, type Request } from './payment-calls.ts';
import { type CompletedRequest, completedRequests } from './payment-history.ts';

const [faulted, other] = instances;
const bank = part('bank', { operations: ['topUp'], reaches: ['accounts'], file: 'idempotency/bank.ts' });

const workload: Workload<Request, State, Request> = {
  model: paymentModel,
  inputs,
  boundaryInputs,
  situations,
  // The load balancer is round-robin, so every instance receives a duplicate.
  steps: [['ordinary'], ...instances.map(() => [same])],
  repeatable: true,
  horizon: twelveHours,
  contract: {
    served: ({ invoke, completion }) =>
      invoke.process === faulted ? completion.type === 'ok' && isFinal(completion.value as Answer) : undefined,
  },
  start({ stage }) {
    const unanswered: Request[] = [];
    const send = async (one: Request): Promise<void> => {
      const { type, value } = await stage.client(balancerName).ask('pay', one).done;
      if (type !== 'ok' || !isFinal(value as Answer)) unanswered.push(one);
    };
    return {
      send: (one) => ('key' in one ? send(one) : stage.client(bank.name).ask('topUp', one)),
      probe: (one) => stage.client(faulted).ask('pay', one),
      async settle() {
        for (let i = 0; i < maxAttempts; i++) for (const one of new Set(unanswered.splice(0))) await send(one);
      },
    };
  },
};

/** Keeps a request paused for all of a duplicate's attempts, so that any claim on the key runs out in real time. */
const takeover: FaultCase = {
  id: 'stop',
  targets: [faulted],
  meanwhile: ['duplicates'],
  until: { patient: true, most: 1600 },
  appliesAt: (point) => hasEffect(point) || (point.side === 'after' && point.effect === 'reads'),
};

/** Adds a customer who has money and pays for nothing, so that a debit of the wrong accounts becomes visible. */
const withBystander = (content: string): string => content.replace("('shop',", `('bob', ${shop.balances.ann}), $&`);

export function paymentSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  return {
    ...withServiceFaults({ processes: [...processes, bank], workload, faulted: [faulted], cases: [takeover] }),
    watch,
    content: withBystander,
    check: checkUnderFaults,
    race: {
      contenders: [{ process: faulted }, { process: other }],
      commands: 4,
      symmetric: true,
      run: (_stage, _started, requests) => Promise.all([requests.send('ordinary'), requests.send(same)]),
    },
  };
}

/** Runs `checkIdempotency`, ignoring temporary errors for payments that were retried afterward. */
export function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const run = runModelOf(events);
  const all = completedRequests(run.operations);
  // No fault explains a violation of the CHECK constraint on the balance.
  const isTemporary = ({ answer, served }: CompletedRequest): boolean =>
    !isFinal(answer) &&
    !run
      .childrenOf(served)
      .findLast(({ error }) => error)
      ?.error?.includes('account_balance_check');
  const latest = new Map(all.map((one) => [JSON.stringify(one.payment), one]));
  const retriedErrors = all.filter((one) => isTemporary(one) && latest.get(JSON.stringify(one.payment)) !== one);
  const unanswered = new Set(retriedErrors.map(({ op }) => op));
  return checkIdempotency(
    events.map((one) => (one.type === 'ok' && unanswered.has(one.op) ? { ...one, type: 'info' } : one)),
  );
}
