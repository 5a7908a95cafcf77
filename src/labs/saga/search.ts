/** The fault search for saga coordinators. */

import { type CheckResult, passed } from '../../checkers/core/check-result.ts';
import { type Operation, operationsOf } from '../../checkers/core/operations.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { succeeds } from '../../engine/search/workload/process-tracker.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { orderInputs, orderServed, type ShopOrder, withFullStock } from '../../workloads/orders/order-inputs.ts';
import { stillInProgress } from '../../workloads/services/service-search.ts';
import { checkOrders } from './checker.ts';

/** If this many calls in a row get no response, the coordinator may leave the order for recovery or an operator. */
const maxAttempts = 10;

const workload: Workload<ShopOrder> = {
  inputs: orderInputs,
  steps: [['ordinary'], ['unaffordable']],
  horizon: twelveHours,
  contract: { served: orderServed('state', 'approved') },
  start({ stage, tracker }) {
    const coordinator = stage.client('coordinator');
    tracker.onRestart('coordinator', () => succeeds(coordinator.ask('recover', {})));
    let [mayHaveGivenUp, logLinkFaulted, failedCalls] = [false, false, 0];
    stage.listen((event) => {
      if (event.type === 'fault' && event.target === 'coordinator>orders') logLinkFaulted = true;
      if ((event.type !== 'info' && event.type !== 'fail') || event.process !== 'coordinator') return;
      // A program that writes to a broken connection sends no command, so only the error of its operation is recorded.
      if (!event.service) mayHaveGivenUp ||= logLinkFaulted;
      else mayHaveGivenUp ||= event.service === 'orders' || ++failedCalls >= maxAttempts;
    });
    return {
      send: (order) => coordinator.ask('order', order),
      // Recovery runs only after a restart.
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
  // The outage lasts long enough for several attempts to time out.
  return { ...withServiceFaults({ processes, workload, silence: 2600 }), watch, content: withFullStock, check };
}

/** Checks the orders, allowing for one that is still in progress or whose retries ran out during an outage. */
function check(events: readonly HistoryEvent[]): CheckResult {
  const result = checkOrders(events);
  if (result.outcome !== 'violated') return result;
  const operations = [...operationsOf(events).values()].filter(({ invoke }) => invoke.process === 'coordinator');
  const unfinished = operations.find(({ invoke, completion }) => invoke.service === undefined && !completion);
  const calls = Map.groupBy(
    operations.filter(({ invoke }) => invoke.operation.startsWith('call ')),
    ({ invoke }) => (invoke.value as { readonly id?: string } | undefined)?.id ?? '',
  );
  const rows = new Map(events.flatMap((event) => (event.type === 'state' ? [[event.key, event.value] as const] : [])));
  const abandoned = [...calls].find(
    ([id, made]) => trailingFailures(made) >= maxAttempts && !isLoggedAsFinished(rows.get(`saga_log/${id}`)),
  );
  if (unfinished) return stillInProgress((unfinished.invoke.value as { readonly id?: string }).id ?? 'an order');
  if (!abandoned) return result;
  const [id] = abandoned;
  return passed(
    'left-for-operator',
    text(`${id} was left for an operator after a long outage.`, `服务长时间不可用，${id} 已留待人工处理。`),
  );
}

/** Returns whether the log marks a saga as finished, in which case neither recovery nor an operator revisits it. */
function isLoggedAsFinished(row: string | null | undefined): boolean {
  const { state } = JSON.parse(row || '{}') as { readonly state?: string };
  return state === 'approved' || state === 'rejected';
}

function trailingFailures(calls: readonly Operation[]): number {
  return calls.length - 1 - calls.findLastIndex(({ completion }) => completion?.type === 'ok');
}
