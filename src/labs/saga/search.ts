/** The fault search for saga coordinators. One coordinator places orders, and a standby runs recovery beside it. */

import type { HistoryEvent, Unrecorded } from '../../common/protocol/history.ts';
import { type Operation, operationsOf } from '../../common/run-model/operations.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { type Asked, type Shop, shopModel } from '../../course/workloads/orders/model.ts';
import { orderInputs, orderServed, type ShopOrder } from '../../course/workloads/orders/order-inputs.ts';
import { boundaryInputs, withScarceData } from '../../course/workloads/orders/order-situations.ts';
import { raceWithRecovery, stillInProgress } from '../../course/workloads/services/service-search.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { type CheckResult, passed } from '../../engine/checkers/core/check-result.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { succeeds } from '../../engine/search/workload/process-tracker.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkOrders, checkOrdersExcept, findEarlyCharge, sagaTask } from './checker.ts';
import { situations } from './situations.ts';

/** If this many calls in a row get no response, the coordinator may leave the order for recovery or an operator. */
const maxAttempts = 10;

const finalStates: readonly string[] = ['approved', 'rejected', 'done', 'compensated'];

const coordinators: readonly string[] = ['coordinator', 'standby'];

/** Returns a predicate for the events after which a coordinator may leave a saga to recovery. Pass it every event. */
export function detectGivingUp(): (event: Unrecorded) => boolean {
  let [logLinkFaulted, failedCalls] = [false, 0];
  return (event) => {
    if (event.type === 'fault' && event.target === 'coordinator>orders') logLinkFaulted = true;
    if ((event.type !== 'info' && event.type !== 'fail') || !coordinators.includes(event.process)) return false;
    // A program that writes to a broken connection sends no command, so only the error of its operation is recorded.
    return event.service ? event.service === 'orders' || ++failedCalls >= maxAttempts : logLinkFaulted;
  };
}

const workload: Workload<ShopOrder, Shop, Asked> = {
  model: shopModel(sagaTask),
  inputs: orderInputs,
  boundaryInputs,
  situations,
  steps: [['ordinary'], ['unaffordable']],
  horizon: twelveHours,
  // Recovery may back off between a few attempts, or wait for a short lease, before it takes over.
  recoveryTimeout: 1000,
  contract: { served: orderServed('state', 'approved', 'rejected') },
  start({ stage, tracker }) {
    const coordinator = stage.client('coordinator');
    tracker.onRestart('coordinator', () => succeeds(coordinator.ask('recover', {})));
    let mayHaveGivenUp = false;
    const allowsGivingUp = detectGivingUp();
    stage.listen((event) => {
      if (allowsGivingUp(event)) mayHaveGivenUp = true;
    });
    return {
      send: (order) => coordinator.ask('order', order),
      recover: () => stage.client('standby').ask('recover', {}),
      // Work that a coordinator gave up on gets another chance after a restart.
      async settle() {
        await tracker.waitUntilIdle();
        if (!mayHaveGivenUp) return;
        mayHaveGivenUp = false;
        await stage.fault('kill', 'coordinator');
        await stage.heal('kill', 'coordinator');
        await tracker.allUp();
        await tracker.waitUntilIdle();
      },
    };
  },
};

export function sagaSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  const standby = processes.flatMap((one) => (one.name === 'coordinator' ? { ...one, name: 'standby' } : []));
  return {
    // The outage lasts long enough for several attempts to time out.
    ...withServiceFaults({ processes: [...processes, ...standby], workload, silence: 2600, standby: 'standby' }),
    watch,
    content: withScarceData,
    race: {
      contenders: [{ process: 'coordinator' }, { process: 'standby' }],
      commands: 3,
      start: { side: 'after', operation: 'call charge' },
      run: raceWithRecovery,
    },
    check: checkUnderFaults,
  };
}

/** Checks the orders, allowing for those that are still in progress or whose retries ran out during an outage. */
export function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const result = checkOrders(events);
  if (result.outcome !== 'violated') return findEarlyCharge(events) ?? result;
  if (result.name === 'approval-reversed') return result;
  const operations = [...operationsOf(events).values()].filter(({ invoke }) => coordinators.includes(invoke.process));
  const unfinished = operations.find(({ invoke, completion }) => invoke.service === undefined && !completion);
  if (unfinished) return stillInProgress(orderOf(unfinished) ?? 'an order');
  const calls = operations.filter(({ invoke }) => invoke.operation.startsWith('call '));
  const abandoned = [...Map.groupBy(calls, (call) => `${call.invoke.process} ${orderOf(call)}`).values()]
    .filter((made) => trailingFailures(made) >= maxAttempts)
    .flatMap(([first]) => (first && orderOf(first)) ?? [])
    .filter((id) => isUnfinishedInLog(events, id));
  const [id] = abandoned;
  if (id === undefined) return result;
  const others = checkOrdersExcept(events, new Set(abandoned));
  if (others.outcome === 'violated') return others;
  return (
    findEarlyCharge(events) ??
    passed(
      'left-for-operator',
      text(`${id} was left for an operator after a long outage.`, `服务长时间不可用，${id} 已留待人工处理。`),
    )
  );
}

function orderOf({ invoke }: Operation): string | undefined {
  return (invoke.value as { readonly id?: string } | undefined)?.id;
}

/** Returns whether an operator can find a saga, either in the exercise's log or in the reference's. */
function isUnfinishedInLog(events: readonly HistoryEvent[], id: string): boolean {
  return lastStates(events).some((state) => {
    const row = rowOf<{ state: string }>('saga_log', state) ?? rowOf<{ state: string }>('saga', state);
    return row !== undefined && !finalStates.includes(row.state) && new RegExp(`\\b${id}\\b`).test(state.value ?? '');
  });
}

function trailingFailures(calls: readonly Operation[]): number {
  return calls.length - 1 - calls.findLastIndex(({ completion }) => completion?.type === 'ok');
}
