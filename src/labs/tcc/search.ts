/** The fault search for TCC account services. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { operationsOf, type Operation as RecordedOperation } from '../../common/run-model/operations.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { orderInputs, orderServed, type ShopOrder } from '../../course/workloads/orders/order-inputs.ts';
import { boundaryInputs, withScarceData } from '../../course/workloads/orders/order-situations.ts';
import { openKeys, recoverUntilClosed, stillInProgress } from '../../course/workloads/services/service-search.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { succeeds } from '../../engine/search/workload/process-tracker.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkOrders } from './checker.ts';
import { type Asked, accountModel, type State, situations } from './model.ts';
import { branchOf, checkReservations } from './reservation-checker.ts';

const workload: Workload<ShopOrder, State, Asked> = {
  model: accountModel,
  inputs: orderInputs,
  boundaryInputs,
  situations,
  steps: [['ordinary'], ['soldOut']],
  redelivered: { 'account-service': ['try', 'confirm', 'cancel'] },
  horizon: twelveHours,
  capacity: 40,
  contract: { served: orderServed('state', 'placed', 'cancelled') },
  start({ stage, tracker }) {
    const open = openKeys(stage, (state) => begunIn(state) !== undefined);
    const recover = (): Promise<boolean> => succeeds(stage.client('coordinator').ask('recover', {}));
    return {
      send: (order) => stage.client('coordinator').ask('order', order),
      recover,
      settle: () => recoverUntilClosed(stage, open, () => recover().then(() => tracker.waitUntilIdle())),
    };
  },
};

export function tccSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  return {
    ...withServiceFaults({ processes, workload, silence: 700 }),
    watch,
    content: withScarceData,
    check,
    // The Try stays paused until the coordinator times out and sends Cancel.
    race: {
      contenders: [
        { process: 'account-service', during: 'try' },
        { process: 'account-service', during: 'cancel' },
      ],
      commands: 3,
      run: (_stage, _started, requests) => requests.send('ordinary'),
    },
  };
}

/** Returns the order ID if this row is an unfinished entry in the coordinator's log. */
function begunIn(state: ServerState): string | undefined {
  const begun = rowOf<{ id: string; state: string }>('tcc_log', state);
  return begun && begun.state !== 'ended' ? begun.id : undefined;
}

/**
 * Checks the orders. An order may still be open because the account service's response never arrived. In that case, a
 * later retry could still fix most problems, so the check fails only if a branch used more money than it had reserved.
 */
function check(events: readonly HistoryEvent[]): CheckResult {
  const result = checkOrders(events);
  if (result.outcome !== 'violated') return result;
  const open = lastStates(events).flatMap((state) => begunIn(state) ?? []);
  const endings = lastEndings(events);
  const unacknowledged = open.find((id) => endings.get(id)?.completion?.type !== 'fail');
  if (unacknowledged === undefined) return result;
  const reservations = checkReservations(events);
  return reservations.outcome === 'violated' ? reservations : stillInProgress(unacknowledged);
}

/** Returns the last Confirm or Cancel call to the account service for each order. */
function lastEndings(events: readonly HistoryEvent[]): ReadonlyMap<string | undefined, RecordedOperation> {
  const calls = [...operationsOf(events).values()].filter(
    ({ invoke }) => invoke.service === 'account-service' && /^call (confirm|cancel)$/.test(invoke.operation),
  );
  return new Map(calls.map((call) => [branchOf(call), call]));
}
