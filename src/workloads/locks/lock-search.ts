/** The workload on which a lock is searched for what breaks it: all clients take turns under one key. */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import { byLeader } from '../../checkers/core/leader-view.ts';
import { checkWrites, type WritesOptions } from '../../checkers/locks/fencing/stale-writes.ts';
import { checkLockUnderFaults } from '../../checkers/locks/lock-under-faults.ts';
import { checkQuorumUnderFaults } from '../../checkers/locks/quorum/majority-granted.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { FaultCase, FaultCasePlan } from '../../engine/search/fault-case-plan.ts';
import type { FaultRange, TriggerRange } from '../../engine/search/fault-schedule.ts';
import { type InjectionPoint, isDisruptive } from '../../engine/search/injection-points.ts';
import type { Race } from '../../engine/search/interleavings.ts';
import type { Random } from '../../engine/search/random.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent, Unrecorded } from '../../protocol/history.ts';
import { linkTargets, selfTargets } from '../services/service-search.ts';
import { LockLoop, rounds, type Task } from './acquire-release-loop.ts';
import {
  crashWithClockAhead,
  delayedLockCommands,
  idleLock,
  type LockSetup,
  lateGrants,
  lateWrite,
  longWait,
  manyTurns,
  releaseLost,
  slowWork,
  staleHolderWrites,
  takeTurn,
  workMs,
} from './lock-scenarios.ts';
import { quorumScenarios } from './quorum-scenarios.ts';
import { briefDisconnect, sessionInDoubt } from './session-scenarios.ts';
import { runUntilStalled } from './stall-detection.ts';
import { trackMinimumWork } from './work-after-fault.ts';

export interface LockSearch {
  readonly key: string;
  /** The services that keep the lock: one, or several of which a majority has to grant it. */
  readonly services: readonly string[];
  /** Whether the pattern promises to survive that a service is killed and started again with all that it had answered for. */
  readonly survivesRestart: boolean;
  /** Of a lock that has no lease and goes with its client's session: after how much silence that ends, ms. */
  readonly sessionTimeout?: number;
  /** Whether those who wait are to be woken: the lock then does not lie idle until a lease is over, unless something fails. */
  readonly wakes?: boolean;
  /** What the lock protects; each holder then writes there when its work is done. */
  readonly protects?: ProtectedStore;
  /**
   * The server that follows the one service, and may be cut off from it and promoted in its place. Such a lock is no mutual
   * exclusion, whatever the code: only what it `protects` is judged.
   */
  readonly follower?: string;
}

/** A store whose links may fail, but which stays itself. */
export interface ProtectedStore extends WritesOptions {
  readonly service: string;
  /** Prefix of the tables that it is asked about. */
  readonly watch: string;
}

const processes = ['A', 'B', 'C'];
/** Length of the lease, ms: short, so that many schedules can be tried; long against what a busy machine adds. */
const lease = 600;
/** Longer than any pause between two tries of a client, ms. */
const slack = 2500;
/** A waiter has so long to find that a lock is its own, ms. */
const toFindItself = 450;
/** And to come when it is woken, ms: less than the lease of a race. */
const toWake = 800;

/** A lock's workload for a search. */
export function lockSearch(search: LockSearch): LabSearch {
  const { key, services, survivesRestart, sessionTimeout, protects, follower, wakes } = search;
  const writes = protects !== undefined;
  /** For so long a holder that is not heard keeps the lock, ms. */
  const kept = sessionTimeout ?? lease;
  const asked = sessionTimeout === undefined ? lease : 0;
  const lock = { key, service: services[0] ?? '', quiet: kept + slack, lease: asked, writes };
  const longLease = { ...lock, lease: 2 * asked };
  return {
    processes: clients('lock', ...processes),
    watch: [key, ...(protects ? [protects.watch] : []), ...(follower ? ['replication'] : [])],
    faults: [
      ...faultsOn(services, survivesRestart, kept),
      ...(protects ? faultsOnStore(protects.service, kept) : []),
      ...(follower ? failovers(follower, kept) : []),
    ],
    faultCases: faultCasesOn(services, kept, sessionTimeout !== undefined),
    // Of several servers each gets a command at once, and the bound would be over before anything is decided.
    ...(services.length === 1 ? { race: raceFor(wakes ? { ...longLease, quiet: toWake + 100 } : longLease) } : {}),
    scenarios: [
      ...(follower ? [] : [longWait(lock)]),
      ...(services.length > 1 ? quorumScenarios(key, services, lease) : []),
      ...(sessionTimeout === undefined
        ? []
        : [sessionInDoubt, briefDisconnect].map((make) => make(lock, sessionTimeout))),
      ...(services.length === 1 && asked > 0 && !follower ? lateGrants(longLease) : []),
      ...(asked > 0 && !follower ? [crashWithClockAhead(lock), releaseLost(lock, services)] : []),
      ...(protects && asked > 0 ? [idleLock(lock)] : []),
      ...(protects ? [lateWrite(lock, protects.service), staleHolderWrites(lock)] : []),
      ...(protects || asked === 0 ? [...delayedLockCommands(lock), manyTurns(lock)] : []),
      ...(protects && asked > 0 && !follower ? slowWork(lock, protects) : []),
    ],
    async run(stage, random, faults) {
      const calm = faults.length === 0;
      const tasksFor = (name: string): Task[] => {
        const tasks = tasksOf(random).map((ms) => ({ ms, lease: asked }));
        // Long enough for a watchdog to renew the lease, and for B to send the many commands of a queue on a busy machine.
        const renews = faults.some(({ from }) => from.process === name && from.at?.background);
        const isLong = renews || ((calm || writes || asked === 0) && name === 'A');
        return isLong ? tasks.with(0, { ms: 0.7 * lease, lease: asked }) : tasks;
      };
      const atLeast = trackMinimumWork(stage, { duringStall: 0.7 * lease, afterNewSession: 1.6 * kept });
      const turns = stage.clients.map(
        (client) => new LockLoop(stage, key, { client, tasks: tasksFor(client.name), writes, atLeast }),
      );
      const done = (): boolean => turns.every(({ isFinished }) => isFinished);
      await runUntilStalled(stage, lock, async (stalled) => {
        const taking: Promise<void>[] = [];
        for (const [i, one] of turns.entries()) {
          const stepped = firstStep(stage, asked === 0 ? isInLine(processes[i]) : isAnswer);
          taking.push(one.run(done));
          await Promise.race([stepped, taking.at(-1), stalled]);
        }
        await Promise.all(taking);
        // Nobody waits any more, and somebody comes again.
        for (const one of calm ? turns : []) await one.runOnce();
      });
    },
    check: (events) => check(events, search, wakes && !events.some(isDisruptive) ? toWake : kept + slack - 100),
  };
}

/** A and B come for the lock at once. */
function raceFor(lock: LockSetup): Race {
  return {
    contenders: [{ process: 'A' }, { process: 'B' }],
    // A queue takes more commands than a lease does.
    commands: lock.lease === 0 ? 5 : 3,
    symmetric: true,
    run: (stage) =>
      runUntilStalled(stage, lock, async () => {
        // What is done only the first time, as a script that is loaded, is done by then.
        await takeTurn(stage, lock, 'C');
        await Promise.all(['A', 'B'].map((name) => takeTurn(stage, lock, name)));
      }),
  };
}

/** @param quiet when nothing has happened for so long, ms, somebody is stranded */
function check(events: readonly HistoryEvent[], search: LockSearch, quiet: number): CheckResult {
  const { key, services, protects, follower } = search;
  if (follower && protects) return checkWrites(byLeader(events, [...services, follower]), key, protects);
  // Of several servers none tells that the lock has come: a client cannot find that it is its own.
  const held =
    services.length === 1
      ? checkLockUnderFaults(events, key, { toFindItself, quiet })
      : checkQuorumUnderFaults(events, key, services, { quiet });
  if (!protects || held.outcome === 'violated') return held;
  const written = checkWrites(events, key, protects);
  return written.outcome === 'unknown' ? held : written;
}

/** How long the work of each round takes, ms. */
function tasksOf(random: Random): number[] {
  return Array.from({ length: rounds.most }, () => Math.round(workMs.least + random() * (workMs.most - workMs.least)));
}

type Step = (event: Unrecorded) => boolean;

const isAnswer: Step = (event) => event.type === 'ok' && event.service !== undefined;

/** Nobody can overtake it any more: it has a node, or looks at another's; or the lock is given back. */
function isInLine(process: string | undefined): Step {
  return (event) => {
    if (event.type === 'state') return event.owner === process;
    if (event.type !== 'ok') return false;
    return event.operation === 'release' || (event.process === process && event.operation === 'zookeeper.exists');
  };
}

/** Resolves when the step is taken, or somebody is struck. */
function firstStep(stage: Stage, isStep: Step): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const unlisten = stage.listen((event) => {
    if (!isStep(event) && event.type !== 'fault') return;
    unlisten();
    resolve();
  });
  return promise;
}

const acquires: TriggerRange = { when: 'begins', operation: 'acquire', upTo: rounds.least };
const holds: TriggerRange = { when: 'succeeds', operation: 'acquire', upTo: rounds.least };
const releases: TriggerRange = { when: 'begins', operation: 'release', upTo: rounds.least };
const sends: TriggerRange = { when: 'sends', upTo: 8 };
const freed: TriggerRange = { when: 'other-succeeds', operation: 'release', upTo: 3 };
const granted: TriggerRange = { when: 'granted', upTo: 1 };
const lost: TriggerRange = { when: 'lost', upTo: 1 };
const others: TriggerRange = { when: 'other-succeeds', operation: 'acquire', upTo: 1 };
const writes: TriggerRange = { when: 'begins', operation: 'write', upTo: rounds.least };
const written: TriggerRange = { when: 'other-succeeds', operation: 'write', upTo: 1 };
const clientTargets = selfTargets(processes);
const anywhere = [acquires, holds, releases, sends];

/** @param kept a fault lasts no longer than twice that, ms: the lock has gone by then, and somebody else may be in */
function faultsOn(services: readonly string[], survivesRestart: boolean, kept: number): FaultRange[] {
  const links = linkTargets(processes, services);
  const nodes = services.map((target) => ({ target, processes }));
  const outlasted = { moments: [lost, others, others], most: 2 * kept };
  const severAt = (trigger: TriggerRange, most: number) => ({ moments: [trigger], most, sever: true }) as const;
  const faults: FaultRange[] = [
    { kind: 'freeze', targets: clientTargets, from: anywhere, until: outlasted, weight: 4 },
    { kind: 'cut', targets: links, from: anywhere, until: outlasted, weight: 3 },
    { kind: 'hold', targets: links, from: anywhere, until: outlasted, weight: 3 },
    // The reply to what it asked for, until the server has done it. While it waits, the lock comes to it when another gives it back.
    { kind: 'hold', targets: links, from: [acquires, freed], until: severAt(granted, kept), weight: 4 },
    { kind: 'hold', targets: links, from: [releases], until: severAt(lost, 2 * kept), weight: 2 },
    { kind: 'delay', targets: links, from: anywhere, until: outlasted, weight: 1 },
    { kind: 'sever', targets: links, from: [...anywhere, { ...granted, upTo: rounds.least }], weight: 2 },
    { kind: 'kill', targets: clientTargets, from: [...anywhere, { ...granted, upTo: rounds.least }], weight: 2 },
  ];
  if (!survivesRestart) return faults;
  faults.push({ kind: 'restart', targets: nodes, from: anywhere, weight: 1 });
  // Where there are several, one may stand still, and the others serve.
  if (services.length > 1) faults.push({ kind: 'freeze', targets: nodes, from: anywhere, until: outlasted, weight: 2 });
  return faults;
}

const othersGot = { when: 'other-succeeds', operation: 'acquire', nth: 1 } as const;
const othersGave = { when: 'other-succeeds', operation: 'release', nth: 1 } as const;
const gives = ({ during }: InjectionPoint): boolean => during === 'release';
const takes = (point: InjectionPoint): boolean => !gives(point);
const waits = ({ process }: InjectionPoint): boolean => process === 'B';
const changes = ({ operation }: InjectionPoint): boolean => !/^zookeeper\.(children|exists|get|sync)$/.test(operation);

/**
 * A takes the lock when it is free, and B has to wait for it first.
 * @param kept whoever has the lock keeps it for so long when it is not heard, ms
 */
function faultCasesOn(services: readonly string[], kept: number, hasSession: boolean): FaultCasePlan {
  const links = linkTargets(processes, services).map(({ target }) => target);
  // Of several servers each is sent the same.
  const ends = services.length > 1 ? { services: services.filter((_, i) => i % (services.length - 1) === 0) } : {};
  const ofSessions = (faultCase: FaultCase): FaultCase[] => (hasSession ? [faultCase] : []);
  const answerLost: FaultCase = { id: 'hold:discard-once', targets: links, until: { replies: 1, most: kept } };
  const ofOneLease: FaultCase[] = [
    { ...answerLost, appliesAt: takes },
    // It hears of it when another is in: whatever it does then, it does to that one's lock.
    { ...answerLost, until: { moment: othersGot, most: kept }, appliesAt: gives },
    { id: 'hold:discard-repeatedly', targets: links, until: { replies: 9, most: 4 * kept }, appliesAt: takes },
  ];
  return {
    visited: [
      { process: 'A', ...ends },
      { process: 'B', during: ['acquire'], ...ends },
    ],
    each: [
      ...(hasSession || services.length > 1 ? [answerLost] : ofOneLease),
      // No lease ends what a lost request leaves behind. A question that is lost is as good as its answer.
      ...ofSessions({ id: 'cut:discard', targets: links, until: { most: kept / 10 }, appliesAt: changes }),
      { id: 'clock-ahead' },
      { id: 'clock-behind' },
      { id: 'freeze:long', until: { moment: othersGot, most: 2 * kept } },
      // Whom it waits for goes while it looks.
      ...ofSessions({ id: 'freeze:short', until: { moment: othersGave, most: kept / 2 }, appliesAt: waits }),
      { id: 'kill' },
      // When it is heard again, the server still has what the client has given up.
      ...ofSessions({ id: 'cut:until-expiry', targets: links, until: { most: 1.05 * kept }, appliesAt: waits }),
      { id: 'cut:short', targets: links, until: { most: kept / 2 } },
      { id: 'cut:long', targets: links, until: { most: 2 * kept } },
    ],
  };
}

/** A store answers late, or gets late what was sent to it: past the lease, and past the next holder's write. */
function faultsOnStore(store: string, kept: number): FaultRange[] {
  const links = linkTargets(processes, [store]);
  const from = [holds, writes];
  const until = { moments: [lost, written, written], most: 2 * kept };
  return [
    { kind: 'freeze', targets: clientTargets, from, until, weight: 4 },
    { kind: 'cut', targets: links, from, until, weight: 3 },
    { kind: 'hold', targets: links, from, until, weight: 2 },
    { kind: 'delay', targets: links, from, until, weight: 1 },
  ];
}

/** The follower falls behind, and is promoted. */
function failovers(follower: string, kept: number): FaultRange[] {
  const targets = [{ target: follower, processes }];
  return [
    { kind: 'cut', targets, from: anywhere, until: { moments: [lost], most: 2 * kept }, weight: 2 },
    { kind: 'promote', targets, from: anywhere, weight: 4 },
  ];
}
