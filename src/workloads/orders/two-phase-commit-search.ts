/** The workload on which a coordinator is searched for what breaks it: it orders, and a standby recovers beside it and after it. */

import type { LabSearch } from '../../course/lab-search.ts';
import type { FaultRange } from '../../engine/search/fault-schedule.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { CrashPoint, CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { dropNext, dropRequestAt, longDelay, noFaultScenario } from '../services/service-scenarios.ts';
import { faultCasesFor, openKeys, ProcessTracker, succeeds } from '../services/service-search.ts';
import type { OrderChecker } from './order-checker.ts';

/** As many boundaries between commands as one order has, asked one after the other; two orders have twice as many. */
const boundaries = 36;
/** A fault that nothing ends lasts so long, ms. */
const most = 400;
/** So often a recovery is asked for before what is left is taken for left: what was under way at the fault may come late. */
const tries = 5;
/** A recovery of one branch has fewer commands. */
const ofRecovery = 12;

const from = [{ when: 'crash-point', upTo: boundaries }] as const;
const until = { moments: [{ when: 'other-succeeds', operation: 'recover', upTo: 1 }], most } as const;
const processes = ['coordinator'];
const coordinator = [{ target: 'coordinator', processes }];

export interface TwoPhaseSearchOptions extends Pick<LabSearch, 'processes' | 'watch'> {
  /** What an order has a part in. */
  readonly databases: readonly string[];
  readonly check: OrderChecker;
  /** Asks the coordinator for an order. */
  order(stage: Stage, id: string, quantity?: number): Operation;
}

type PausedOrder = (point: CrashPoint, ordering: Operation, standby: Standby) => Promise<void>;

export function twoPhaseSearch({ databases, check, order, ...base }: TwoPhaseSearchOptions): LabSearch {
  const links = databases.map((database) => `coordinator>${database}`);
  const lastPromise: CrashPointFilter = { side: 'after', words: 'PREPARE', nth: databases.length };
  const lastDatabase = databases.at(-1) ?? '';
  const lastCommit: CrashPointFilter = { side: 'before', words: 'COMMIT', service: lastDatabase };
  const ofStandby = databases.map((database) => `standby>${database}`);
  /** Pauses the first order at `where`, runs `next`, and then recovers whatever is left. */
  const pauseOrder = async (stage: Stage, where: CrashPointFilter, next: PausedOrder): Promise<void> => {
    const standby = new Standby(stage);
    const point = await stage.crashPoint('coordinator', where);
    await next(point, order(stage, 'order-1'), standby);
    await standby.settle();
  };
  /** A trial in a recovery may strike while the coordinator lives, and ends what is left: here nobody else will. */
  const recoveriesFail = (id: string, description: Text, mishapsOn: (stage: Stage) => readonly Mishap[]): Scenario => ({
    id,
    description,
    run: (stage) =>
      pauseOrder(stage, lastCommit, async (telling, ordering, standby) => {
        if (!(await telling.reached(ordering))) return;
        await stage.fault('kill', 'coordinator');
        await standby.failAtEachCommand(mishapsOn(stage));
      }),
  });
  /** Nothing that delays a promise: one that comes after the last recovery is for the next to end. */
  const faults: readonly FaultRange[] = [
    { kind: 'kill', targets: coordinator, from, until, weight: 4 },
    { kind: 'freeze', targets: coordinator, from, until, weight: 2 },
    { kind: 'sever', targets: links.map((target) => ({ target, processes })), from, weight: 2 },
  ];
  return {
    ...base,
    faults,
    faultCases: faultCasesFor({ processes: [...processes, 'standby'], answers: [...links, ...ofStandby] }),
    scenarios: [
      noFaultScenario(
        async (stage) => {
          await succeeds(order(stage, 'order-1'));
          // More than the customer has: a database votes against it.
          await succeeds(order(stage, 'order-2', 4));
        },
        (events) => check.completed(events, 'order-1'),
      ),
      {
        id: 'overlapping-orders',
        description: text('A second order comes before the first is decided.', '第一笔订单还没拍板，第二笔就来了。'),
        // The first has all its rows by then, so that none waits for the other in a circle.
        run: (stage) =>
          pauseOrder(stage, lastPromise, async (promised, first) => {
            await promised.reached(first);
            const second = order(stage, 'order-2');
            promised.release();
            await Promise.all([first, second].map(succeeds));
          }),
      },
      {
        id: 'decision-reply-lost',
        description: text(
          'All have promised. The next reply to coordinator is lost, and it dies one command later.',
          '各方都已承诺。coordinator 的下一条回复丢了，它又发了一条命令就宕机了。',
        ),
        run: (stage) =>
          pauseOrder(stage, lastPromise, async (promised, ordering) => {
            if (!(await promised.reached(ordering))) return;
            const next = await stage.crashPoint('coordinator', { side: 'after', nth: 2 });
            await dropNext(stage, 'replies', promised, links, ordering);
            if (await next.reached(ordering)) await stage.fault('kill', 'coordinator');
          }),
      },
      {
        id: 'decision-write-fails',
        description: text(
          'All have promised. Try after try, coordinator cannot write its decision. If it goes on all the same, it dies halfway.',
          '各方都已承诺，coordinator 的决定却怎么也写不进去。它要是照样往下走，就会在半路宕机。',
        ),
        run: (stage) =>
          pauseOrder(stage, lastPromise, async (promised, ordering) => {
            if (!(await promised.reached(ordering))) return;
            const halfway = await stage.crashPoint('coordinator', lastCommit);
            const writing = (): Promise<CrashPoint> =>
              stage.crashPoint('coordinator', { side: 'before', words: 'decisions' });
            let next = await writing();
            promised.release();
            const goesOn = halfway.reached(ordering).then(() => false);
            for (let i = 0; i < tries && (await Promise.race([next.hit, goesOn])); i++) {
              const point = next;
              next = await writing();
              await dropNext(stage, 'requests', point, links, ordering);
            }
            next.release();
            if (await halfway.reached(ordering)) await stage.fault('kill', 'coordinator');
          }),
      },
      {
        id: 'commit-lost-late-recovery',
        description: text(
          'One database does not hear of the commit, and the recovery comes only seconds later.',
          '有个数据库没收到提交命令，过了好几秒才有人来恢复。',
        ),
        run: (stage) =>
          pauseOrder(stage, lastCommit, async (telling, ordering) => {
            await dropRequestAt(stage, telling, `coordinator>${lastDatabase}`, ordering);
            await longDelay(stage);
          }),
      },
      recoveriesFail(
        'recovery-disconnects',
        text(
          'coordinator dies before its last commit. One recovery after the other loses its connection, each a command later.',
          'coordinator 还差最后一次提交就宕机了。之后的恢复一次次断线，每次都比上一次多走一条命令。',
        ),
        (stage) =>
          (['requests', 'replies'] as const).map(
            (lost) => (point, recovery) => dropNext(stage, lost, point, ofStandby, recovery),
          ),
      ),
      recoveriesFail(
        'recovery-crashes',
        text(
          'coordinator dies before its last commit. standby dies in one recovery after the other, each time a command later.',
          'coordinator 还差最后一次提交就宕机了。standby 恢复时也一次次宕机，每次都比上一次多走一条命令。',
        ),
        (stage) => [() => stage.fault('kill', 'standby').then(() => stage.heal('kill', 'standby'))],
      ),
    ],
    race: {
      contenders: [{ process: 'coordinator' }, { process: 'standby' }],
      commands: 4,
      start: lastPromise,
      async run(stage, started) {
        const standby = new Standby(stage);
        const ordering = succeeds(order(stage, 'order-1'));
        await Promise.race([started, ordering]);
        await Promise.all([standby.recover(), ordering]);
        await standby.settle();
      },
    },
    async run(stage, random) {
      const tracker = new ProcessTracker(stage);
      const standby = new Standby(stage);
      // Who stands still is taken for dead.
      stage.listen((event) => {
        if (
          event.type === 'fault' &&
          event.fault === 'freeze' &&
          event.phase === 'begin' &&
          event.target === 'coordinator'
        )
          void standby.recover();
      });
      for (const id of ['order-1', 'order-2']) {
        await tracker.allUp();
        // For half of the orders, a recovery starts when the order reaches a random database.
        const amidst = databases[Math.floor(random() * 2 * databases.length)];
        const ordering = order(stage, id);
        if (amidst !== undefined) {
          await ordering.sent(amidst).catch(() => {});
          await standby.recover();
        }
        await succeeds(ordering);
        await tracker.waitUntilIdle('standby');
        if (!(await standby.settle())) break;
      }
      await tracker.allUp();
    },
    check: (events) => check.atomic(withoutLatePromises(events)),
  };
}

/** Transactions that are prepared in any database, as far as the servers have told from now on. */
export function trackPrepared(stage: Stage): ReadonlySet<string> {
  return openKeys(stage, ({ key }) => key.startsWith('prepared/'));
}

/** Makes a recovery fail that stands before a command. */
type Mishap = (point: CrashPoint, recovery: Operation) => Promise<void>;

/** The process that ends what the coordinator has left. */
class Standby {
  readonly #stage: Stage;
  readonly #tracker: ProcessTracker;
  readonly #left: ReadonlySet<string>;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#tracker = new ProcessTracker(stage);
    this.#left = trackPrepared(stage);
  }

  /** Comes to a recovery's end, however that is. */
  async recover(): Promise<void> {
    await this.#tracker.waitUntilUp('standby');
    await succeeds(this.#stage.client('standby').ask('recover', {}));
  }

  /** Recoveries meet each mishap at their first command, then at their second, until nothing is prepared. */
  async failAtEachCommand(mishaps: readonly Mishap[]): Promise<void> {
    for (let nth = 1; nth <= ofRecovery; nth++) {
      for (const mishap of mishaps) {
        await this.#stage.refreshState();
        if (this.#left.size === 0) return;
        const point = await this.#stage.crashPoint('standby', { side: 'before', nth });
        const recovery = this.#stage.client('standby').ask('recover', {});
        if (await point.reached(recovery)) await mishap(point, recovery);
        await succeeds(recovery);
      }
    }
  }

  /** Recovers until nothing is prepared; resolves with whether it came to that. */
  async settle(): Promise<boolean> {
    for (let i = 0; i < tries; i++) {
      await this.recover();
      await this.#stage.refreshState();
      if (this.#left.size === 0) return true;
    }
    return false;
  }
}

/** Without promises made after the last recovery began: those it could not know of. Their ends stay, whenever they are seen. */
function withoutLatePromises(events: readonly HistoryEvent[]): HistoryEvent[] {
  const last = events.findLast(
    (event) => event.type === 'invoke' && event.operation === 'recover' && event.service === undefined,
  );
  const late = (event: HistoryEvent): boolean =>
    event.type === 'state' &&
    event.key.startsWith('prepared/') &&
    event.value !== null &&
    (event.since ?? event.time) > (last?.time ?? 0);
  return events.filter((event) => !late(event));
}
