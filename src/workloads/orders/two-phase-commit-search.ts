/**
 * The fault search for two-phase commit coordinators. The coordinator places orders, and a standby runs recovery both
 * during and after each order.
 */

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

/** Number of crash points per order when the coordinator calls the databases sequentially. */
const boundaries = 36;
/** Maximum fault duration in milliseconds. */
const most = 400;
/**
 * The number of recovery attempts before a prepared transaction is considered abandoned. Several attempts are needed
 * because a delayed command can reach the database after the first attempt.
 */
const tries = 5;
/** Upper bound on the number of commands needed to recover one branch. */
const maxRecoveryCommands = 12;

const from = [{ when: 'crash-point', upTo: boundaries }] as const;
const until = { moments: [{ when: 'other-succeeds', operation: 'recover', upTo: 1 }], most } as const;
const processes = ['coordinator'];
const coordinator = [{ target: 'coordinator', processes }];

export interface TwoPhaseSearchOptions extends Pick<LabSearch, 'processes' | 'watch'> {
  /** The databases in which an order has a branch. */
  readonly databases: readonly string[];
  readonly check: OrderChecker;
  /** Sends an order to the coordinator. */
  order(stage: Stage, id: string, quantity?: number): Operation;
}

type PausedOrder = (point: CrashPoint, ordering: Operation, standby: Standby) => Promise<void>;

export function twoPhaseSearch({ databases, check, order, ...base }: TwoPhaseSearchOptions): LabSearch {
  const links = databases.map((database) => `coordinator>${database}`);
  const lastPrepare: CrashPointFilter = { side: 'after', words: 'PREPARE', nth: databases.length };
  const lastDatabase = databases.at(-1) ?? '';
  const lastCommit: CrashPointFilter = { side: 'before', words: 'COMMIT', service: lastDatabase };
  const standbyLinks = databases.map((database) => `standby>${database}`);
  /**
   * Pauses the first order at the crash point `where` and calls `next`. Then runs recovery to resolve any remaining
   * prepared transactions.
   */
  const pauseOrder = async (stage: Stage, where: CrashPointFilter, next: PausedOrder): Promise<void> => {
    const standby = new Standby(stage);
    const point = await stage.crashPoint('coordinator', where);
    await next(point, order(stage, 'order-1'), standby);
    await standby.settle();
  };
  /**
   * Builds a scenario in which recovery fails repeatedly after the coordinator has been killed. Injecting a single
   * fault can miss recovery bugs, because the coordinator stays alive and may resolve the transactions that recovery
   * leaves behind.
   */
  const recoveriesFail = (
    id: string,
    description: Text,
    injectorsFor: (stage: Stage) => readonly RecoveryFault[],
  ): Scenario => ({
    id,
    description,
    run: (stage) =>
      pauseOrder(stage, lastCommit, async (committing, ordering, standby) => {
        if (!(await committing.reached(ordering))) return;
        await stage.fault('kill', 'coordinator');
        await standby.failAtEachCommand(injectorsFor(stage));
      }),
  });
  /**
   * These faults never delay a PREPARE. If a PREPARE arrived after the last recovery attempt, its transaction would
   * still be waiting for the next recovery when the run ended.
   */
  const faults: readonly FaultRange[] = [
    { kind: 'kill', targets: coordinator, from, until, weight: 4 },
    { kind: 'freeze', targets: coordinator, from, until, weight: 2 },
    { kind: 'sever', targets: links.map((target) => ({ target, processes })), from, weight: 2 },
  ];
  return {
    ...base,
    faults,
    faultCases: faultCasesFor({ processes: [...processes, 'standby'], answers: [...links, ...standbyLinks] }),
    scenarios: [
      noFaultScenario(
        async (stage) => {
          await succeeds(order(stage, 'order-1'));
          // The customer cannot afford this order, so one database votes no.
          await succeeds(order(stage, 'order-2', 4));
        },
        (events) => check.completed(events, 'order-1'),
      ),
      {
        id: 'overlapping-orders',
        description: text(
          'A second order arrives before the coordinator has decided whether to commit the first.',
          '第一笔订单还没决定是否提交，第二笔就来了。',
        ),
        // By this point the first order holds all of its row locks, so the two orders cannot deadlock.
        run: (stage) =>
          pauseOrder(stage, lastPrepare, async (prepared, first) => {
            await prepared.reached(first);
            const second = order(stage, 'order-2');
            prepared.release();
            await Promise.all([first, second].map(succeeds));
          }),
      },
      {
        id: 'decision-reply-lost',
        description: text(
          'All databases have prepared. The next response to the coordinator is lost, and the coordinator crashes one command later.',
          '所有数据库都已准备。发给 coordinator 的下一个响应丢了，它又发了一条命令就宕机了。',
        ),
        run: (stage) =>
          pauseOrder(stage, lastPrepare, async (prepared, ordering) => {
            if (!(await prepared.reached(ordering))) return;
            const next = await stage.crashPoint('coordinator', { side: 'after', nth: 2 });
            await dropNext(stage, 'replies', prepared, links, ordering);
            if (await next.reached(ordering)) await stage.fault('kill', 'coordinator');
          }),
      },
      {
        id: 'decision-write-fails',
        description: text(
          'All databases have prepared, but the coordinator repeatedly fails to log its decision. If it commits anyway, it crashes partway through the commit phase.',
          '所有数据库都已准备，coordinator 的决定却怎么也写不进日志。它要是照样提交，就会在提交阶段宕机。',
        ),
        run: (stage) =>
          pauseOrder(stage, lastPrepare, async (prepared, ordering) => {
            if (!(await prepared.reached(ordering))) return;
            const halfway = await stage.crashPoint('coordinator', lastCommit);
            const writing = (): Promise<CrashPoint> =>
              stage.crashPoint('coordinator', { side: 'before', words: 'decisions' });
            let next = await writing();
            prepared.release();
            const proceeds = halfway.reached(ordering).then(() => false);
            for (let i = 0; i < tries && (await Promise.race([next.hit, proceeds])); i++) {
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
          'One database never receives the commit, and recovery does not run until several seconds later.',
          '有个数据库没收到提交命令，过了好几秒才开始恢复。',
        ),
        run: (stage) =>
          pauseOrder(stage, lastCommit, async (committing, ordering) => {
            await dropRequestAt(stage, committing, `coordinator>${lastDatabase}`, ordering);
            await longDelay(stage);
          }),
      },
      recoveriesFail(
        'recovery-disconnects',
        text(
          'The coordinator crashes before its last commit. Recovery then loses its connection repeatedly, one command later on each attempt.',
          'coordinator 还差最后一次提交就宕机了。之后的恢复一次次断线，每次都比上一次多走一条命令。',
        ),
        (stage) =>
          (['requests', 'replies'] as const).map(
            (lost) => (point, recovery) => dropNext(stage, lost, point, standbyLinks, recovery),
          ),
      ),
      recoveriesFail(
        'recovery-crashes',
        text(
          'The coordinator crashes before its last commit. The standby then crashes repeatedly during recovery, one command later on each attempt.',
          'coordinator 还差最后一次提交就宕机了。standby 恢复时也一次次宕机，每次都比上一次多走一条命令。',
        ),
        (stage) => [() => stage.fault('kill', 'standby').then(() => stage.heal('kill', 'standby'))],
      ),
    ],
    race: {
      contenders: [{ process: 'coordinator' }, { process: 'standby' }],
      commands: 4,
      start: lastPrepare,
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
      // When the coordinator freezes, the standby assumes that the coordinator has crashed and starts recovery.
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
        // For about half of the orders, run recovery while the order is in progress. Pick a database at random, and
        // start recovery as soon as the coordinator sends a command to that database.
        const recoverAt = databases[Math.floor(random() * 2 * databases.length)];
        const ordering = order(stage, id);
        if (recoverAt !== undefined) {
          await ordering.sent(recoverAt).catch(() => {});
          await standby.recover();
        }
        await succeeds(ordering);
        await tracker.waitUntilIdle('standby');
        if (!(await standby.settle())) break;
      }
      await tracker.allUp();
    },
    check: (events) => check.atomic(withoutLatePrepares(events)),
  };
}

/**
 * Starts tracking the prepared transactions in all databases. The returned set is initially empty and is updated as
 * servers report their state.
 */
export function trackPrepared(stage: Stage): ReadonlySet<string> {
  return openKeys(stage, ({ key }) => key.startsWith('prepared/'));
}

/** Injects a fault while the recovery process is paused just before sending a command. */
type RecoveryFault = (point: CrashPoint, recovery: Operation) => Promise<void>;

/** Controls the standby process, which resolves the transactions that the coordinator leaves behind. */
class Standby {
  readonly #stage: Stage;
  readonly #tracker: ProcessTracker;
  readonly #left: ReadonlySet<string>;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#tracker = new ProcessTracker(stage);
    this.#left = trackPrepared(stage);
  }

  /** Runs one recovery and waits for it to finish, whether it succeeds or fails. */
  async recover(): Promise<void> {
    await this.#tracker.waitUntilUp('standby');
    await succeeds(this.#stage.client('standby').ask('recover', {}));
  }

  /**
   * Runs recovery repeatedly until no prepared transactions remain, injecting one fault into each attempt. Every fault
   * is tried at the first recovery command, then at the second command, and so on.
   */
  async failAtEachCommand(injectors: readonly RecoveryFault[]): Promise<void> {
    for (let nth = 1; nth <= maxRecoveryCommands; nth++) {
      for (const inject of injectors) {
        await this.#stage.refreshState();
        if (this.#left.size === 0) return;
        const point = await this.#stage.crashPoint('standby', { side: 'before', nth });
        const recovery = this.#stage.client('standby').ask('recover', {});
        if (await point.reached(recovery)) await inject(point, recovery);
        await succeeds(recovery);
      }
    }
  }

  /** Retries recovery up to the retry limit, and returns whether every prepared transaction was resolved. */
  async settle(): Promise<boolean> {
    for (let i = 0; i < tries; i++) {
      await this.recover();
      await this.#stage.refreshState();
      if (this.#left.size === 0) return true;
    }
    return false;
  }
}

/**
 * Filters out prepare events that occurred after the last recovery attempt started. Recovery had no chance to find
 * those transactions. Commit and rollback events are always kept.
 */
function withoutLatePrepares(events: readonly HistoryEvent[]): HistoryEvent[] {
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
