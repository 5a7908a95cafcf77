/** The fault search for TCC account services. The workload runs two orders to completion. */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf, type Operation as RecordedOperation } from '../../checkers/core/operations.ts';
import { lastStates } from '../../checkers/core/row-changes.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import type { FaultRange } from '../../engine/search/fault-schedule.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation } from '../../engine/stage/operation.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import {
  concurrentRequests,
  inLockstep,
  longDelay,
  noFaultScenario,
} from '../../workloads/services/service-scenarios.ts';
import {
  faultCasesFor,
  linkFaults,
  maxAttempts,
  openKeys,
  ProcessTracker,
  processFaults,
  stillInProgress,
  succeeds,
} from '../../workloads/services/service-search.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import { checkOrderCompleted, checkOrders } from './checker.ts';
import { branchOf, checkReservations } from './reservation-checker.ts';

/** The number of command boundaries at which a fault can be injected while two orders are processed. */
const boundaries = 40;

/** No fault targets the coordinator's log, because recovery needs the log to find open transactions. */
const faults: readonly FaultRange[] = [
  ...processFaults('account-service', { boundaries, links: ['accounts'] }),
  ...processFaults('coordinator', { boundaries, links: ['account-service', 'stock-service', 'order-service'] }),
  ...linkFaults('coordinator', { boundaries, links: ['account-service'], most: 700 }),
];

/** @param order sends an order to the coordinator. The customer can afford four books in total. */
export function tccSearch(
  base: Pick<LabSearch, 'processes' | 'watch'>,
  order: (stage: Stage, id: string, quantity?: number) => Operation,
): LabSearch {
  /** @param rounds groups of order IDs. The orders in a group are placed concurrently. */
  const run = async (stage: Stage, rounds: readonly (readonly string[])[]): Promise<void> => {
    const tracker = new ProcessTracker(stage);
    const open = openKeys(stage, (state) => begunIn(state) !== undefined);
    for (const ids of rounds) {
      await Promise.all(ids.map((id) => tracker.runWhenUp(() => order(stage, id))));
      for (let i = 0; i < maxAttempts; i += 1) {
        await tracker.runWhenUp(() => stage.client('coordinator').ask('recover', {}));
        await tracker.waitUntilIdle('coordinator', 'account-service');
        await stage.refreshState();
        if (open.size === 0) break;
      }
    }
  };
  /** Reserves money for two orders. The response to the second Try is delayed, so that order is canceled. */
  const twoReserved = (description: Text, first: 'confirm' | 'cancel'): Scenario => ({
    id: `two-reservations-${first}-first`,
    description,
    async run(stage) {
      const tracker = new ProcessTracker(stage);
      let [orders, tried] = [0, 0];
      stage.listen((event) => {
        if (event.type === 'invoke' && event.process === 'account-service' && event.operation === 'try') tried += 1;
      });
      /**
       * Starts an order and pauses the coordinator just before it calls the given operation. On a busy machine, the
       * order may time out prematurely. The function then tries again with a new order.
       * @returns a function that resumes the coordinator.
       */
      const decided = async (end: string): Promise<() => Promise<unknown>> => {
        for (let i = 1; ; i += 1) {
          const before = tried;
          const point = await stage.crashPoint('coordinator', { side: 'before', operation: `call ${end}` });
          const ordering = order(stage, `order-${++orders}`);
          const resume = (): Promise<unknown> => {
            point.release();
            return succeeds(ordering);
          };
          const isPaused = await point.reached(ordering);
          await tracker.waitUntilIdle('account-service');
          if ((isPaused && tried > before) || i === 3) return resume;
          await resume();
        }
      };
      const confirm = await decided('confirm');
      await stage.fault('hold', 'coordinator>account-service');
      const cancel = await decided('cancel');
      await stage.heal('hold', 'coordinator>account-service');
      for (const end of first === 'confirm' ? [confirm, cancel] : [cancel, confirm]) await end();
      await run(stage, [[]]);
    },
  });
  /**
   * Runs recovery while the coordinator is paused at the crash point `where`, so that the same Confirm or Cancel is
   * sent twice.
   */
  const concurrentDuplicate = (end: 'confirm' | 'cancel', where: CrashPointFilter): Scenario => ({
    id: `concurrent-duplicate-${end}`,
    description: text(
      `Two copies of the same ${end === 'confirm' ? 'Confirm' : 'Cancel'} request arrive concurrently.`,
      `同一个 ${end} 同时到了两次。`,
    ),
    run: inLockstep('account-service', end, async (stage) => {
      const point = await stage.crashPoint('coordinator', where);
      const ordering = order(stage, 'order-1');
      await point.reached(ordering);
      const recovering = stage.client('coordinator').ask('recover', {});
      await Promise.race([recovering.sent('account-service'), recovering.done]).catch(() => {});
      point.release();
      await Promise.all([ordering, recovering].map(succeeds));
      await run(stage, [[]]);
    }),
  });
  const repeated: Scenario = {
    id: 'duplicate-requests',
    description: text(
      'A duplicate Try request arrives while the money is reserved. After the order finishes, all of its requests are delivered again.',
      '钱还预留着，同一个 try 又来了一次；订单结束后，它的每个请求又都重来了一遍。',
    ),
    async run(stage) {
      const service = stage.client('account-service');
      const received = new Map<string, unknown>();
      stage.listen((event) => {
        if (event.type === 'invoke' && event.process === service.name && event.service === undefined)
          received.set(event.operation, event.value);
      });
      const redeliver = async (): Promise<void> => {
        for (const [operation, message] of [...received]) await succeeds(service.ask(operation, message));
      };
      const decided = await stage.crashPoint('coordinator', { side: 'before', operation: 'call confirm' });
      const ordering = order(stage, 'order-1');
      if (await decided.reached(ordering)) await redeliver();
      decided.release();
      await succeeds(ordering);
      await redeliver();
      await run(stage, [[]]);
    },
  };
  return {
    ...base,
    faults,
    faultCases: faultCasesFor({
      processes: ['account-service'],
      callers: ['coordinator'],
      answers: ['account-service>accounts', 'coordinator>account-service'],
      silent: ['coordinator>account-service'],
      most: 700,
    }),
    check,
    scenarios: [
      noFaultScenario(
        (stage) => run(stage, [['order-1']]),
        (events) => checkOrderCompleted(events, 'order-1'),
      ),
      {
        id: 'refused-while-reserved',
        description: text(
          'An order is refused because the money is reserved for another order.',
          '钱已经为一笔订单预留，另一笔订单因此被拒。',
        ),
        async run(stage) {
          const decided = await stage.crashPoint('coordinator', { side: 'before', operation: 'call confirm' });
          const first = order(stage, 'order-1', 3);
          await decided.reached(first);
          await succeeds(order(stage, 'order-2', 3));
          decided.release();
          await succeeds(first);
          await run(stage, [[]]);
        },
      },
      twoReserved(
        text(
          'Money is reserved for two orders. One is canceled, and then the other is confirmed.',
          '两笔订单都预留了钱：一笔先取消，另一笔随后确认。',
        ),
        'cancel',
      ),
      twoReserved(
        text(
          'Money is reserved for two orders. One is confirmed, and then the other is canceled.',
          '两笔订单都预留了钱：一笔先确认，另一笔随后取消。',
        ),
        'confirm',
      ),
      concurrentRequests('account-service', 'try', (stage) => run(stage, [['order-1', 'order-2']])),
      repeated,
      concurrentDuplicate('confirm', { side: 'before', operation: 'call confirm' }),
      concurrentDuplicate('cancel', { side: 'after', operation: 'call try', nth: 3 }),
      {
        id: 'try-after-cancel',
        description: text(
          'A delayed Try request runs several seconds after its order was canceled.',
          'cancel 之后又过了几秒，try 才开始执行。',
        ),
        async run(stage) {
          const tracker = new ProcessTracker(stage);
          const early = await stage.crashPoint('account-service', { side: 'before', during: 'try' });
          await succeeds(order(stage, 'order-1'));
          await longDelay(stage);
          await succeeds(order(stage, 'order-2'));
          early.release();
          await tracker.waitUntilIdle('account-service');
          await run(stage, [[]]);
        },
      },
    ],
    // The Try stays paused until the coordinator times out and sends Cancel.
    race: {
      contenders: [
        { process: 'account-service', during: 'try' },
        { process: 'account-service', during: 'cancel' },
      ],
      commands: 3,
      run: (stage) => run(stage, [['order-1']]),
    },
    run: (stage) => run(stage, [['order-1'], ['order-2']]),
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
