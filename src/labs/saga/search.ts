/** The workload on which the coordinator of a saga is searched for what breaks it: orders, one of which is refused on its way. */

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

/** As many boundaries as three orders have. */
const boundaries = 30;
/** A service works off one request after the other; so many boundaries has one that is asked a few times. */
const ofService = 24;

const services = ['order-service', 'stock-service', 'account-service'] as const;
const databases = { 'order-service': 'orders', 'stock-service': 'inventory', 'account-service': 'accounts' } as const;

const links = services.map((service) => `coordinator>${service}`);
const log = 'coordinator>orders';
/** Longer than a call waits, ms. */
const silence = 2600;
/** Who was not answered so often in a row may leave an order to a person. */
const maxAttempts = 10;
/** An order that has not begun after so long waits for another; no event tells that. ms */
const toBegin = 1000;

/**
 * No service dies by chance, since nothing is said of how long a coordinator has to go on asking; it may be out of reach for longer
 * than a call waits.
 */
const faults: readonly FaultRange[] = [
  ...processFaults('coordinator', { boundaries, links: services }),
  ...linkFaults('coordinator', { boundaries, links: services, most: silence }),
  ...services.map(
    (service): FaultRange => ({
      kind: 'sever',
      targets: [{ target: `${service}>${databases[service]}`, processes: [service] }],
      from: [{ when: 'crash-point', upTo: ofService }],
      weight: 1,
    }),
  ),
];

/** @param requests what is ordered, one after the other */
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
      most: silence,
    }),
    scenarios: [
      noFaultScenario(
        async (stage) => void (await succeeds(stage.client('coordinator').ask('order', requests[0]))),
        (events) => checkOrderCompleted(events, requests[0]?.id ?? ''),
      ),
      {
        id: 'crash-during-two-orders',
        description: text('coordinator dies in the midst of two orders.', 'coordinator 宕机时，手上有两笔订单没做完。'),
        async run(stage) {
          for (const request of requests.slice(0, 2)) {
            const begun = await stage.crashPoint('coordinator', { side: 'after', service: 'order-service' });
            await begun.reached(stage.client('coordinator').ask('order', request));
          }
          await dieAndRecover(stage);
        },
      },
      {
        id: 'late-recovery',
        description: text(
          'coordinator crashes during an order and restarts several seconds later.',
          'coordinator 在处理订单时宕机，几秒后才重启。',
        ),
        async run(stage) {
          const begun = await stage.crashPoint('coordinator', { side: 'after', service: 'order-service' });
          await begun.reached(stage.client('coordinator').ask('order', requests[0]));
          await dieAndRecover(stage, longDelay);
        },
      },
      {
        id: 'crash-during-compensation',
        description: text(
          'account-service is silent until coordinator turns back, and then coordinator dies.',
          'account-service 一直不应答，coordinator 开始补偿，补偿到一半又宕机了。',
        ),
        async run(stage) {
          const turns = await stage.crashPoint('coordinator', { side: 'before', operation: 'call refund' });
          const halfway = await stage.crashPoint('coordinator', { side: 'after', operation: 'call unreserve' });
          await stage.fault('cut', 'coordinator>account-service');
          const ordering = stage.client('coordinator').ask('order', requests[0]);
          await Promise.race([turns.reached(ordering), halfway.hit, longDelay(stage)]);
          await stage.heal('cut', 'coordinator>account-service');
          turns.release();
          await halfway.reached(ordering);
          await dieAndRecover(stage);
        },
      },
      {
        id: 'outage-during-compensation',
        description: text(
          'order-service is down for long while coordinator turns back.',
          'coordinator 补偿期间，order-service 宕机了很久。',
        ),
        run: (stage) => downBefore('reject', stage, requests),
      },
      {
        id: 'outage-before-last-step',
        description: text(
          'order-service is down for long before the last step.',
          '只差最后一步时，order-service 宕机了很久。',
        ),
        run: (stage) => downBefore('approve', stage, requests),
      },
      {
        id: 'order-during-compensation',
        description: text('An order comes while another turns back.', '一笔订单正在补偿，又来了一笔。'),
        run: (stage) =>
          whileBefore('reject', stage, requests, async (goOn) => {
            const next = stage.client('coordinator').ask('order', { ...requests[0], id: 'order-9' });
            // One that takes an order at a time does not begin it.
            await Promise.race([next.sent('order-service').catch(() => {}), delay(toBegin)]);
            await Promise.all([goOn(), succeeds(next)]);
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
      // One process that is asked for all at once has to keep them apart.
      for (const round of faults.length === 0 ? [requests] : requests.map((request) => [request])) {
        await Promise.all(round.map((request) => tracker.runWhenUp(() => orders.ask('order', request))));
      }
      // Who has lost its log may leave an order to the next start. Each fault strikes once.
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
  await whileBefore(last, stage, requests, async (goOn) => {
    await stage.fault('kill', 'order-service');
    await Promise.race([goOn(), longDelay(stage)]);
    await stage.heal('kill', 'order-service');
  });
  await succeeds(stage.client('coordinator').ask('recover', {}));
}

/** Orders one after the other until one comes to this call. @param meanwhile while it stands before that */
async function whileBefore(
  last: LastCall,
  stage: Stage,
  requests: readonly object[],
  meanwhile: (goOn: () => Promise<unknown>) => Promise<void>,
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

async function dieAndRecover(stage: Stage, whileDown?: (stage: Stage) => Promise<void>): Promise<void> {
  const tracker = new ProcessTracker(stage);
  await stage.fault('kill', 'coordinator');
  await whileDown?.(stage);
  await stage.heal('kill', 'coordinator');
  await succeeds(stage.client('coordinator').ask('recover', {}));
  await tracker.waitUntilIdle('coordinator', ...services);
}

/** As all orders are judged, but for one that the coordinator is at still, or that it could not reach a service for. */
function check(events: readonly HistoryEvent[]): CheckResult {
  const result = checkOrders(events);
  if (result.outcome !== 'violated') return result;
  const operations = [...operationsOf(events).values()].filter(({ invoke }) => invoke.process === 'coordinator');
  const unended = operations.find(({ invoke, completion }) => invoke.service === undefined && !completion);
  const calls = Map.groupBy(
    operations.filter(({ invoke }) => invoke.operation.startsWith('call ')),
    ({ invoke }) => (invoke.value as { readonly id?: string } | undefined)?.id ?? '',
  );
  const rows = new Map(events.flatMap((event) => (event.type === 'state' ? [[event.key, event.value] as const] : [])));
  const given = [...calls].find(
    ([id, made]) => unansweredAtLast(made) >= maxAttempts && !isLoggedAsOver(rows.get(`saga_log/${id}`)),
  );
  const left = unended ? ((unended.invoke.value as { readonly id?: string }).id ?? 'an order') : given?.[0];
  return left === undefined ? result : stillInProgress(left);
}

/** What the log calls over, neither a recovery nor a person looks for. */
function isLoggedAsOver(row: string | null | undefined): boolean {
  const { state } = JSON.parse(row || '{}') as { readonly state?: string };
  return state === 'approved' || state === 'rejected';
}

function unansweredAtLast(calls: readonly Operation[]): number {
  return calls.length - 1 - calls.findLastIndex(({ completion }) => completion?.type === 'ok');
}
