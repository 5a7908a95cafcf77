/**
 * The fault search for saga coordinators. The workload places several orders. One order is refused after some of its
 * steps have completed.
 */

import { setTimeout as delay } from 'node:timers/promises';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { type Operation, operationsOf } from '../../checkers/core/operations.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import type { FaultRange } from '../../engine/search/fault-schedule.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { longDelay, noFaultScenario } from '../../workloads/services/service-scenarios.ts';
import {
  faultCasesFor,
  linkFaults,
  ProcessTracker,
  processFaults,
  stillInProgress,
  succeeds,
} from '../../workloads/services/service-search.ts';
import { checkOrderCompleted, checkOrders } from './checker.ts';

/** Number of injection points in a workload of three orders. */
const boundaries = 30;
/** Number of injection points in a service that handles a few requests in sequence. */
const serviceBoundaries = 24;

const services = ['order-service', 'stock-service', 'account-service'] as const;
const databases = { 'order-service': 'orders', 'stock-service': 'inventory', 'account-service': 'accounts' } as const;

const links = services.map((service) => `coordinator>${service}`);
const log = 'coordinator>orders';
/** Duration of a link outage in milliseconds. It exceeds the call timeout. */
const outageMs = 2600;
/**
 * Minimum number of attempts that a coordinator must make. If this many consecutive calls get no response, the
 * coordinator may leave the order for an operator to resolve.
 */
const maxAttempts = 10;
/**
 * Time to wait for an order to start, in milliseconds. The history does not show when a coordinator queues an order, so
 * the search assumes that the order is queued once this timeout elapses.
 */
const startTimeoutMs = 1000;

/**
 * Random fault schedules never kill a service, because the exercise does not specify how long a coordinator must keep
 * retrying. However, a network fault can make a service unreachable for longer than the call timeout.
 */
const faults: readonly FaultRange[] = [
  ...processFaults('coordinator', { boundaries, links: services }),
  ...linkFaults('coordinator', { boundaries, links: services, most: outageMs }),
  ...services.map(
    (service): FaultRange => ({
      kind: 'sever',
      targets: [{ target: `${service}>${databases[service]}`, processes: [service] }],
      from: [{ when: 'crash-point', upTo: serviceBoundaries }],
      weight: 1,
    }),
  ),
];

/** @param requests the orders to place, in sequence */
export function sagaSearch(
  base: Pick<LabSearch, 'processes' | 'watch'>,
  requests: readonly { readonly id: string }[],
): LabSearch {
  return {
    ...base,
    faults,
    faultCases: faultCasesFor({
      processes: ['coordinator'],
      answers: [...links, log],
      again: { links, replies: maxAttempts - 1 },
      silent: links,
      most: outageMs,
    }),
    scenarios: [
      noFaultScenario(
        async (stage) => void (await succeeds(stage.client('coordinator').ask('order', requests[0]))),
        (events) => checkOrderCompleted(events, requests[0]?.id ?? ''),
      ),
      {
        id: 'crash-during-two-orders',
        description: text(
          'The coordinator crashes with two orders in progress.',
          'coordinator 宕机时，手上有两笔订单没做完。',
        ),
        async run(stage) {
          for (const request of requests.slice(0, 2)) {
            const begun = await stage.crashPoint('coordinator', { side: 'after', service: 'order-service' });
            await begun.reached(stage.client('coordinator').ask('order', request));
          }
          await crashAndRecover(stage);
        },
      },
      {
        id: 'late-recovery',
        description: text(
          'The coordinator crashes during an order and restarts several seconds later.',
          'coordinator 在处理订单时宕机，几秒后才重启。',
        ),
        async run(stage) {
          const begun = await stage.crashPoint('coordinator', { side: 'after', service: 'order-service' });
          await begun.reached(stage.client('coordinator').ask('order', requests[0]));
          await crashAndRecover(stage, longDelay);
        },
      },
      {
        id: 'crash-during-compensation',
        description: text(
          'account-service is unresponsive until the coordinator starts compensating. Then the coordinator crashes.',
          'account-service 一直不响应，coordinator 开始补偿，补偿到一半又宕机了。',
        ),
        async run(stage) {
          const beforeRefund = await stage.crashPoint('coordinator', { side: 'before', operation: 'call refund' });
          const halfway = await stage.crashPoint('coordinator', { side: 'after', operation: 'call unreserve' });
          await stage.fault('cut', 'coordinator>account-service');
          const ordering = stage.client('coordinator').ask('order', requests[0]);
          await Promise.race([beforeRefund.reached(ordering), halfway.hit, longDelay(stage)]);
          await stage.heal('cut', 'coordinator>account-service');
          beforeRefund.release();
          await halfway.reached(ordering);
          await crashAndRecover(stage);
        },
      },
      {
        id: 'outage-during-compensation',
        description: text(
          'order-service has a long outage while the coordinator is compensating.',
          'coordinator 补偿期间，order-service 宕机了很久。',
        ),
        run: (stage) => downBefore('reject', stage, requests),
      },
      {
        id: 'outage-before-last-step',
        description: text(
          'order-service has a long outage just before the last step.',
          '只差最后一步时，order-service 宕机了很久。',
        ),
        run: (stage) => downBefore('approve', stage, requests),
      },
      {
        id: 'order-during-compensation',
        description: text(
          'A new order arrives while another order is being compensated.',
          '一笔订单正在补偿，又来了一笔。',
        ),
        run: (stage) =>
          whilePausedBefore('reject', stage, requests, async (resume) => {
            const next = stage.client('coordinator').ask('order', { ...requests[0], id: 'order-9' });
            // A coordinator that processes one order at a time will not start the new order yet.
            await Promise.race([next.sent('order-service').catch(() => {}), delay(startTimeoutMs)]);
            await Promise.all([resume(), succeeds(next)]);
          }),
      },
    ],
    check,
    async run(stage, _, faults) {
      const orders = stage.client('coordinator');
      const tracker = new ProcessTracker(stage, { coordinator: () => succeeds(orders.ask('recover', {})) });
      let isLogFaulted = false;
      stage.listen((event) => {
        isLogFaulted ||= event.type === 'fault' && event.target === log;
      });
      // Without faults, send all orders concurrently to check that the coordinator keeps their state separate.
      for (const round of faults.length === 0 ? [requests] : requests.map((request) => [request])) {
        await Promise.all(round.map((request) => tracker.runWhenUp(() => orders.ask('order', request))));
      }
      // If the saga log was unreachable, the coordinator may have left an order unfinished. Restart the coordinator to
      // trigger recovery. The loop terminates because each fault is injected only once.
      for (;;) {
        await tracker.allUp();
        await tracker.waitUntilIdle('coordinator', ...services);
        if (!isLogFaulted) return;
        isLogFaulted = false;
        await stage.fault('kill', 'coordinator');
        await stage.heal('kill', 'coordinator');
      }
    },
  };
}

type LastCall = 'approve' | 'reject';

async function downBefore(last: LastCall, stage: Stage, requests: readonly object[]): Promise<void> {
  await whilePausedBefore(last, stage, requests, async (resume) => {
    await stage.fault('kill', 'order-service');
    await Promise.race([resume(), longDelay(stage)]);
    await stage.heal('kill', 'order-service');
  });
  await succeeds(stage.client('coordinator').ask('recover', {}));
}

/**
 * Places orders one at a time until the coordinator pauses just before calling the `last` operation.
 * @param meanwhile a callback to run while the coordinator is paused
 */
async function whilePausedBefore(
  last: LastCall,
  stage: Stage,
  requests: readonly object[],
  meanwhile: (resume: () => Promise<unknown>) => Promise<void>,
): Promise<void> {
  const point = await stage.crashPoint('coordinator', { side: 'before', operation: `call ${last}` });
  for (const request of requests) {
    const end = succeeds(stage.client('coordinator').ask('order', request));
    if (!(await Promise.race([point.hit.then(() => true), end.then(() => false)]))) continue;
    await meanwhile(() => {
      point.release();
      return end;
    });
    await end;
    break;
  }
  point.release();
}

async function crashAndRecover(stage: Stage, whileDown?: (stage: Stage) => Promise<void>): Promise<void> {
  const tracker = new ProcessTracker(stage);
  await stage.fault('kill', 'coordinator');
  await whileDown?.(stage);
  await stage.heal('kill', 'coordinator');
  await succeeds(stage.client('coordinator').ask('recover', {}));
  await tracker.waitUntilIdle('coordinator', ...services);
}

/**
 * Checks the orders. A violation is reported as inconclusive in two situations:
 * - The coordinator is still processing an order.
 * - The coordinator has run out of retries because a service is unreachable.
 */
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
  const left = unfinished ? ((unfinished.invoke.value as { readonly id?: string }).id ?? 'an order') : abandoned?.[0];
  return left === undefined ? result : stillInProgress(left);
}

/** Returns whether the log marks a saga as finished, in which case neither recovery nor an operator revisits it. */
function isLoggedAsFinished(row: string | null | undefined): boolean {
  const { state } = JSON.parse(row || '{}') as { readonly state?: string };
  return state === 'approved' || state === 'rejected';
}

function trailingFailures(calls: readonly Operation[]): number {
  return calls.length - 1 - calls.findLastIndex(({ completion }) => completion?.type === 'ok');
}
