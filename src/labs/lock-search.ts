/** The workload on which a lock is searched for what breaks it: all clients take turns under one key. */

import { judgeLockUnderFaults } from '../checkers/judge-lock-under-faults.ts';
import { judgeQuorumUnderFaults } from '../checkers/judge-quorum.ts';
import { judgeWrites, type WritesOptions } from '../checkers/judge-writes.ts';
import type { Judgement } from '../checkers/judgement.ts';
import { byLeader } from '../checkers/leader.ts';
import { clients } from '../engine/participants.ts';
import { isHarm, type Place } from '../engine/search/place.ts';
import type { Race } from '../engine/search/race.ts';
import type { Random } from '../engine/search/random.ts';
import type { FaultRange, MomentRange } from '../engine/search/schedule.ts';
import type { Trial, Trials } from '../engine/search/trial.ts';
import type { Workload } from '../engine/search/workload.ts';
import type { Stage } from '../engine/stage.ts';
import type { HistoryEvent, Unrecorded } from '../protocol/history.ts';
import { quorumScenarios } from '../workloads/locks/quorum-scenarios.ts';
import { aftermathOf } from './lock-aftermath.ts';
import {
  diesAhead,
  type LockSetup,
  lateGrants,
  lateTurns,
  lateWrite,
  longWait,
  manyTurns,
  releaseLost,
  slowWork,
  takeTurn,
  unused,
  workMs,
  writeBeside,
} from './lock-situations.ts';
import { untilStandstill } from './lock-standstill.ts';
import { rounds, type Task, Turns } from './lock-turns.ts';
import { linkTargets, selfTargets } from './service-search.ts';
import { away, sessionInDoubt } from './session-situations.ts';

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
  readonly protects?: Protected;
  /**
   * The server that follows the one service, and may be cut off from it and promoted in its place. Such a lock is no mutual
   * exclusion, whatever the code: only what it `protects` is judged.
   */
  readonly follower?: string;
}

/** A store whose links may fail, but which stays itself. */
export interface Protected extends WritesOptions {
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
export function lockSearch(search: LockSearch): Workload {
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
    trials: trialsOn(services, kept, sessionTimeout !== undefined),
    // Of several servers each gets a command at once, and the bound would be over before anything is decided.
    ...(services.length === 1 ? { race: raceFor(wakes ? { ...longLease, quiet: toWake + 100 } : longLease) } : {}),
    situations: [
      ...(follower ? [] : [longWait(lock)]),
      ...(services.length > 1 ? quorumScenarios(key, services, lease) : []),
      ...(sessionTimeout === undefined ? [] : [sessionInDoubt, away].map((make) => make(lock, sessionTimeout))),
      ...(services.length === 1 && asked > 0 && !follower ? lateGrants(longLease) : []),
      ...(asked > 0 && !follower ? [diesAhead(lock), releaseLost(lock, services)] : []),
      ...(protects && asked > 0 ? [unused(lock)] : []),
      ...(protects ? [lateWrite(lock, protects.service), writeBeside(lock)] : []),
      ...(protects || asked === 0 ? [...lateTurns(lock), manyTurns(lock)] : []),
      ...(protects && asked > 0 && !follower ? slowWork(lock, protects) : []),
    ],
    async play(stage, random, faults) {
      const calm = faults.length === 0;
      const tasksFor = (name: string): Task[] => {
        const tasks = tasksOf(random).map((ms) => ({ ms, lease: asked }));
        // Long enough for a watchdog to renew the lease, and for B to send the many commands of a queue on a busy machine.
        const renews = faults.some(({ from }) => from.process === name && from.at?.background);
        const isLong = renews || ((calm || writes || asked === 0) && name === 'A');
        return isLong ? tasks.with(0, { ms: 0.7 * lease, lease: asked }) : tasks;
      };
      const atLeast = aftermathOf(stage, { beside: 0.7 * lease, anew: 1.6 * kept });
      const turns = stage.clients.map(
        (client) => new Turns(stage, key, { client, tasks: tasksFor(client.name), writes, atLeast }),
      );
      const done = (): boolean => turns.every(({ enough }) => enough);
      await untilStandstill(stage, lock, async (standstill) => {
        const taking: Promise<void>[] = [];
        for (const [i, one] of turns.entries()) {
          const stepped = firstStep(stage, asked === 0 ? isInLine(processes[i]) : isAnswer);
          taking.push(one.take(done));
          await Promise.race([stepped, taking.at(-1), standstill]);
        }
        await Promise.all(taking);
        // Nobody waits any more, and somebody comes again.
        for (const one of calm ? turns : []) await one.takeOnce();
      });
    },
    judge: (events) => judge(events, search, wakes && !events.some(isHarm) ? toWake : kept + slack - 100),
  };
}

/** A and B come for the lock at once. */
function raceFor(lock: LockSetup): Race {
  return {
    rivals: [{ process: 'A' }, { process: 'B' }],
    // A queue takes more commands than a lease does.
    commands: lock.lease === 0 ? 5 : 3,
    alike: true,
    play: (stage) =>
      untilStandstill(stage, lock, async () => {
        // What is done only the first time, as a script that is loaded, is done by then.
        await takeTurn(stage, lock, 'C');
        await Promise.all(['A', 'B'].map((name) => takeTurn(stage, lock, name)));
      }),
  };
}

/** @param quiet when nothing has happened for so long, ms, somebody is stranded */
function judge(events: readonly HistoryEvent[], search: LockSearch, quiet: number): Judgement {
  const { key, services, protects, follower } = search;
  if (follower && protects) return judgeWrites(byLeader(events, [...services, follower]), key, protects);
  // Of several servers none tells that the lock has come: a client cannot find that it is its own.
  const held =
    services.length === 1
      ? judgeLockUnderFaults(events, key, { toFindItself, quiet })
      : judgeQuorumUnderFaults(events, key, services, { quiet });
  if (!protects || held.outcome === 'violated') return held;
  const written = judgeWrites(events, key, protects);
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

const acquires: MomentRange = { when: 'begins', operation: 'acquire', upTo: rounds.least };
const holds: MomentRange = { when: 'succeeds', operation: 'acquire', upTo: rounds.least };
const releases: MomentRange = { when: 'begins', operation: 'release', upTo: rounds.least };
const sends: MomentRange = { when: 'sends', upTo: 8 };
const freed: MomentRange = { when: 'other-succeeds', operation: 'release', upTo: 3 };
const granted: MomentRange = { when: 'granted', upTo: 1 };
const lost: MomentRange = { when: 'lost', upTo: 1 };
const others: MomentRange = { when: 'other-succeeds', operation: 'acquire', upTo: 1 };
const writes: MomentRange = { when: 'begins', operation: 'write', upTo: rounds.least };
const written: MomentRange = { when: 'other-succeeds', operation: 'write', upTo: 1 };
const clientTargets = selfTargets(processes);
const anywhere = [acquires, holds, releases, sends];

/** @param kept a fault lasts no longer than twice that, ms: the lock has gone by then, and somebody else may be in */
function faultsOn(services: readonly string[], survivesRestart: boolean, kept: number): FaultRange[] {
  const links = linkTargets(processes, services);
  const nodes = services.map((target) => ({ target, processes }));
  const outlasted = { moments: [lost, others, others], most: 2 * kept };
  const severAt = (trigger: MomentRange, most: number) => ({ moments: [trigger], most, sever: true }) as const;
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
const gives = ({ during }: Place): boolean => during === 'release';
const takes = (place: Place): boolean => !gives(place);
const waits = ({ process }: Place): boolean => process === 'B';
const changes = ({ operation }: Place): boolean => !/^zookeeper\.(children|exists|get|sync)$/.test(operation);

/**
 * A takes the lock when it is free, and B has to wait for it first.
 * @param kept whoever has the lock keeps it for so long when it is not heard, ms
 */
function trialsOn(services: readonly string[], kept: number, hasSession: boolean): Trials {
  const links = linkTargets(processes, services).map(({ target }) => target);
  // Of several servers each is sent the same.
  const ends = services.length > 1 ? { services: services.filter((_, i) => i % (services.length - 1) === 0) } : {};
  const ofSessions = (trial: Trial): Trial[] => (hasSession ? [trial] : []);
  const answerLost: Trial = { id: 'hold:discard-once', targets: links, until: { replies: 1, most: kept } };
  const ofOneLease: Trial[] = [
    { ...answerLost, tells: takes },
    // It hears of it when another is in: whatever it does then, it does to that one's lock.
    { ...answerLost, until: { moment: othersGot, most: kept }, tells: gives },
    { id: 'hold:discard-repeatedly', targets: links, until: { replies: 9, most: 4 * kept }, tells: takes },
  ];
  return {
    visited: [
      { process: 'A', ...ends },
      { process: 'B', during: ['acquire'], ...ends },
    ],
    each: [
      ...(hasSession || services.length > 1 ? [answerLost] : ofOneLease),
      // No lease ends what a lost request leaves behind. A question that is lost is as good as its answer.
      ...ofSessions({ id: 'cut:discard', targets: links, until: { most: kept / 10 }, tells: changes }),
      { id: 'clock-ahead' },
      { id: 'clock-behind' },
      { id: 'freeze:long', until: { moment: othersGot, most: 2 * kept } },
      // Whom it waits for goes while it looks.
      ...ofSessions({ id: 'freeze:short', until: { moment: othersGave, most: kept / 2 }, tells: waits }),
      { id: 'kill' },
      // When it is heard again, the server still has what the client has given up.
      ...ofSessions({ id: 'cut:until-expiry', targets: links, until: { most: 1.05 * kept }, tells: waits }),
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
