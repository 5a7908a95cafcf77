/** The workload on which an account service is searched for what breaks it: two orders, each brought to its end. */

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

/** As many boundaries as two orders have. */
const boundaries = 40;

/** The coordinator's log is always there: without it nobody would know what is to be ended. */
const faults: readonly FaultRange[] = [
  ...processFaults('account-service', { boundaries, links: ['accounts'] }),
  ...processFaults('coordinator', { boundaries, links: ['account-service', 'stock-service', 'order-service'] }),
  ...linkFaults('coordinator', { boundaries, links: ['account-service'], most: 700 }),
];

/** @param order asks the coordinator for an order; the money is enough for four of a kind */
export function tccSearch(
  base: Pick<LabSearch, 'processes' | 'watch'>,
  order: (stage: Stage, id: string, quantity?: number) => Operation,
): LabSearch {
  /** @param rounds what is ordered at once */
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
  /** The coordinator does not hear that the second order has its money, and gives it up. */
  const twoReserved = (description: Text, first: 'confirm' | 'cancel'): Scenario => ({
    id: `two-reservations-${first}-first`,
    description,
    async run(stage) {
      const tracker = new ProcessTracker(stage);
      let [orders, tried] = [0, 0];
      stage.listen((event) => {
        if (event.type === 'invoke' && event.process === 'account-service' && event.operation === 'try') tried += 1;
      });
      /** Returns what lets it go on. On a busy machine the coordinator may give an order up too soon: then another comes. */
      const decided = async (end: string): Promise<() => Promise<unknown>> => {
        for (let i = 1; ; i += 1) {
          const before = tried;
          const point = await stage.crashPoint('coordinator', { side: 'before', operation: `call ${end}` });
          const ordering = order(stage, `order-${++orders}`);
          const goOn = (): Promise<unknown> => {
            point.release();
            return succeeds(ordering);
          };
          const stands = await point.reached(ordering);
          await tracker.waitUntilIdle('account-service');
          if ((stands && tried > before) || i === 3) return goOn;
          await goOn();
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
  /** A recovery overtakes an order that stands there, and both tell the same. */
  const toldTwice = (end: 'confirm' | 'cancel', where: CrashPointFilter): Scenario => ({
    id: `concurrent-duplicate-${end}`,
    description: text(`The same ${end} comes twice at once.`, `同一个 ${end} 同时到了两次。`),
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
      'A try comes again while its money is reserved. When the order is over, all its requests come once more.',
      '钱还预留着，同一个 try 又来了一次；订单结束后，它的每个请求又都重来了一遍。',
    ),
    async run(stage) {
      const service = stage.client('account-service');
      const heard = new Map<string, unknown>();
      stage.listen((event) => {
        if (event.type === 'invoke' && event.process === service.name && event.service === undefined)
          heard.set(event.operation, event.value);
      });
      const again = async (): Promise<void> => {
        for (const [operation, message] of [...heard]) await succeeds(service.ask(operation, message));
      };
      const decided = await stage.crashPoint('coordinator', { side: 'before', operation: 'call confirm' });
      const ordering = order(stage, 'order-1');
      if (await decided.reached(ordering)) await again();
      decided.release();
      await succeeds(ordering);
      await again();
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
          'An order is refused while the money is reserved for another.',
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
          'Money is reserved for two orders. One is cancelled, and then the other confirmed.',
          '两笔订单都预留了钱：一笔先取消，另一笔随后确认。',
        ),
        'cancel',
      ),
      twoReserved(
        text(
          'Money is reserved for two orders. One is confirmed, and then the other cancelled.',
          '两笔订单都预留了钱：一笔先确认，另一笔随后取消。',
        ),
        'confirm',
      ),
      concurrentRequests('account-service', 'try', (stage) => run(stage, [['order-1', 'order-2']])),
      repeated,
      toldTwice('confirm', { side: 'before', operation: 'call confirm' }),
      toldTwice('cancel', { side: 'after', operation: 'call try', nth: 3 }),
      {
        id: 'try-after-cancel',
        description: text('A try goes on seconds after its cancel.', 'cancel 之后又过了几秒，try 才开始执行。'),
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
    // The try stands until the coordinator has given it up.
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

/** The order that the coordinator has begun and not ended. */
function begunIn(state: ServerState): string | undefined {
  const begun = rowOf<{ id: string; state: string }>('tcc_log', state);
  return begun && begun.state !== 'ended' ? begun.id : undefined;
}

/** As all orders are judged; but of one that has no end because the account service was not heard, only what nothing can mend. */
function check(events: readonly HistoryEvent[]): CheckResult {
  const result = checkOrders(events);
  if (result.outcome !== 'violated') return result;
  const open = lastStates(events).flatMap((state) => begunIn(state) ?? []);
  const endings = lastEndings(events);
  const unheard = open.find((id) => endings.get(id)?.completion?.type !== 'fail');
  if (unheard === undefined) return result;
  const reservations = checkReservations(events);
  return reservations.outcome === 'violated' ? reservations : stillInProgress(unheard);
}

/** The last confirm or cancel call to the account service, by order. */
function lastEndings(events: readonly HistoryEvent[]): ReadonlyMap<string | undefined, RecordedOperation> {
  const calls = [...operationsOf(events).values()].filter(
    ({ invoke }) => invoke.service === 'account-service' && /^call (confirm|cancel)$/.test(invoke.operation),
  );
  return new Map(calls.map((call) => [branchOf(call), call]));
}
