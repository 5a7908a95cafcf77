/** The fault search for locks, in which all clients contend for one key. */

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
  /** The servers that store the lock. If there are several, a majority must grant it. */
  readonly services: readonly string[];
  /** Whether the lock must remain correct when a server crashes and restarts without losing any acknowledged writes. */
  readonly survivesRestart: boolean;
  /** Session timeout in milliseconds, for a lock that is tied to a session instead of a lease. */
  readonly sessionTimeout?: number;
  /**
   * Whether releasing the lock must wake a waiting client. If true, clients must not have to wait for a lease to expire
   * unless a fault has occurred.
   */
  readonly wakes?: boolean;
  /** The store that the lock protects. If set, each holder writes to it after finishing its work. */
  readonly protects?: ProtectedStore;
  /**
   * The ID of the lock server's replica. Faults can partition the replica from the primary and promote it. No client
   * code can guarantee mutual exclusion in this setup, so only the writes to the protected store are checked.
   */
  readonly follower?: string;
}

/** The store that a lock protects. Faults can affect its links, but the server itself stays up. */
export interface ProtectedStore extends WritesOptions {
  readonly service: string;
  /** The name prefix of the tables to observe. */
  readonly watch: string;
}

const processes = ['A', 'B', 'C'];
/**
 * Lease duration in milliseconds. A short lease lets the search try more fault schedules, but the lease must still be
 * much longer than the delays on a busy machine.
 */
const lease = 600;
/** An upper bound on a client's retry interval, in milliseconds. */
const slack = 2500;
/** The time allowed for a waiting client to discover that it holds the lock, in milliseconds. */
const toFindItself = 450;
/**
 * The time allowed for a waiting client to acquire the lock after being woken. This timeout is shorter than the lease
 * used in the interleaving search.
 */
const wakeTimeoutMs = 800;

/** Builds the fault search for a lock. */
export function lockSearch(search: LockSearch): LabSearch {
  const { key, services, survivesRestart, sessionTimeout, protects, follower, wakes } = search;
  const writes = protects !== undefined;
  /** The time until the lock expires when its holder is unreachable. */
  const expiryMs = sessionTimeout ?? lease;
  const requestedLease = sessionTimeout === undefined ? lease : 0;
  const lock = { key, service: services[0] ?? '', quiet: expiryMs + slack, lease: requestedLease, writes };
  const longLease = { ...lock, lease: 2 * requestedLease };
  return {
    processes: clients('lock', ...processes),
    watch: [key, ...(protects ? [protects.watch] : []), ...(follower ? ['replication'] : [])],
    faults: [
      ...faultsOn(services, survivesRestart, expiryMs),
      ...(protects ? faultsOnStore(protects.service, expiryMs) : []),
      ...(follower ? failovers(follower, expiryMs) : []),
    ],
    faultCases: faultCasesOn(services, expiryMs, sessionTimeout !== undefined),
    // Explore interleavings only for single-server locks. A quorum lock sends each command to every server, so the
    // search would reach its command limit before either client acquired the lock.
    ...(services.length === 1
      ? { race: raceFor(wakes ? { ...longLease, quiet: wakeTimeoutMs + 100 } : longLease) }
      : {}),
    scenarios: [
      ...(follower ? [] : [longWait(lock)]),
      ...(services.length > 1 ? quorumScenarios(key, services, lease) : []),
      ...(sessionTimeout === undefined
        ? []
        : [sessionInDoubt, briefDisconnect].map((make) => make(lock, sessionTimeout))),
      ...(services.length === 1 && requestedLease > 0 && !follower ? lateGrants(longLease) : []),
      ...(requestedLease > 0 && !follower ? [crashWithClockAhead(lock), releaseLost(lock, services)] : []),
      ...(protects && requestedLease > 0 ? [idleLock(lock)] : []),
      ...(protects ? [lateWrite(lock, protects.service), staleHolderWrites(lock)] : []),
      ...(protects || requestedLease === 0 ? [...delayedLockCommands(lock), manyTurns(lock)] : []),
      ...(protects && requestedLease > 0 && !follower ? slowWork(lock, protects) : []),
    ],
    async run(stage, random, faults) {
      const faultless = faults.length === 0;
      const tasksFor = (name: string): Task[] => {
        const tasks = tasksOf(random).map((ms) => ({ ms, lease: requestedLease }));
        // A long first task gives a watchdog time to renew the lease. It also gives client B time to join the lock
        // queue on a busy machine.
        const renews = faults.some(({ from }) => from.process === name && from.at?.background);
        const isLong = renews || ((faultless || writes || requestedLease === 0) && name === 'A');
        return isLong ? tasks.with(0, { ms: 0.7 * lease, lease: requestedLease }) : tasks;
      };
      const atLeast = trackMinimumWork(stage, { duringStall: 0.7 * lease, afterNewSession: 1.6 * expiryMs });
      const turns = stage.clients.map(
        (client) => new LockLoop(stage, key, { client, tasks: tasksFor(client.name), writes, atLeast }),
      );
      const done = (): boolean => turns.every(({ isFinished }) => isFinished);
      await runUntilStalled(stage, lock, async (stalled) => {
        const taking: Promise<void>[] = [];
        for (const [i, one] of turns.entries()) {
          const stepped = firstStep(stage, requestedLease === 0 ? isInLine(processes[i]) : isResponse);
          taking.push(one.run(done));
          await Promise.race([stepped, taking.at(-1), stalled]);
        }
        await Promise.all(taking);
        // Acquire the lock again after all contention has ended.
        for (const one of faultless ? turns : []) await one.runOnce();
      });
    },
    check: (events) =>
      check(events, search, wakes && !events.some(isDisruptive) ? wakeTimeoutMs : expiryMs + slack - 100),
  };
}

/** Builds a race in which clients A and B try to acquire the lock at the same time. */
function raceFor(lock: LockSetup): Race {
  return {
    contenders: [{ process: 'A' }, { process: 'B' }],
    // A queue-based lock needs more commands than a lease-based lock.
    commands: lock.lease === 0 ? 5 : 3,
    symmetric: true,
    run: (stage) =>
      runUntilStalled(stage, lock, async () => {
        // Client C uses the lock first, so that one-time setup such as script loading happens before the race.
        await takeTurn(stage, lock, 'C');
        await Promise.all(['A', 'B'].map((name) => takeTurn(stage, lock, name)));
      }),
  };
}

/**
 * Checks the lock and any writes that it protects.
 * @param quiet Milliseconds without progress after which a waiting client is considered stuck.
 */
function check(events: readonly HistoryEvent[], search: LockSearch, quiet: number): CheckResult {
  const { key, services, protects, follower } = search;
  if (follower && protects) return checkWrites(byLeader(events, [...services, follower]), key, protects);
  // With a quorum lock, the holder cannot be determined from a single server. The check therefore does not limit how
  // long a client takes to discover that it holds the lock.
  const held =
    services.length === 1
      ? checkLockUnderFaults(events, key, { toFindItself, quiet })
      : checkQuorumUnderFaults(events, key, services, { quiet });
  if (!protects || held.outcome === 'violated') return held;
  const written = checkWrites(events, key, protects);
  return written.outcome === 'unknown' ? held : written;
}

/** Returns a random work duration for each round, in milliseconds. */
function tasksOf(random: Random): number[] {
  return Array.from({ length: rounds.most }, () => Math.round(workMs.least + random() * (workMs.most - workMs.least)));
}

type Step = (event: Unrecorded) => boolean;

const isResponse: Step = (event) => event.type === 'ok' && event.service !== undefined;

/**
 * Returns an event predicate that detects when `process` has joined the lock queue. The predicate matches these events:
 * - The process becomes the owner of a znode.
 * - The process checks another client's znode.
 * - Any client releases the lock.
 */
function isInLine(process: string | undefined): Step {
  return (event) => {
    if (event.type === 'state') return event.owner === process;
    if (event.type !== 'ok') return false;
    return event.operation === 'release' || (event.process === process && event.operation === 'zookeeper.exists');
  };
}

/** Waits for the first matching event or fault. */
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

/**
 * Returns the faults that random schedules can include.
 * @param expiryMs The time until an unreachable holder's lock expires. Faults last up to twice this time, so that the
 * lock can expire and another client can acquire it.
 */
function faultsOn(services: readonly string[], survivesRestart: boolean, expiryMs: number): FaultRange[] {
  const links = linkTargets(processes, services);
  const nodes = services.map((target) => ({ target, processes }));
  const outlasted = { moments: [lost, others, others], most: 2 * expiryMs };
  const severAt = (trigger: TriggerRange, most: number) => ({ moments: [trigger], most, sever: true }) as const;
  const faults: FaultRange[] = [
    { kind: 'freeze', targets: clientTargets, from: anywhere, until: outlasted, weight: 4 },
    { kind: 'cut', targets: links, from: anywhere, until: outlasted, weight: 3 },
    { kind: 'hold', targets: links, from: anywhere, until: outlasted, weight: 3 },
    // Block the response until the server has granted the lock, and then drop the connection. The fault can also start
    // when another client releases the lock, because the lock may then pass directly to a waiting client.
    { kind: 'hold', targets: links, from: [acquires, freed], until: severAt(granted, expiryMs), weight: 4 },
    { kind: 'hold', targets: links, from: [releases], until: severAt(lost, 2 * expiryMs), weight: 2 },
    { kind: 'delay', targets: links, from: anywhere, until: outlasted, weight: 1 },
    { kind: 'sever', targets: links, from: [...anywhere, { ...granted, upTo: rounds.least }], weight: 2 },
    { kind: 'kill', targets: clientTargets, from: [...anywhere, { ...granted, upTo: rounds.least }], weight: 2 },
  ];
  if (!survivesRestart) return faults;
  faults.push({ kind: 'restart', targets: nodes, from: anywhere, weight: 1 });
  // Freeze a server only if other servers can keep serving requests.
  if (services.length > 1) faults.push({ kind: 'freeze', targets: nodes, from: anywhere, until: outlasted, weight: 2 });
  return faults;
}

const otherAcquired = { when: 'other-succeeds', operation: 'acquire', nth: 1 } as const;
const otherReleased = { when: 'other-succeeds', operation: 'release', nth: 1 } as const;
const duringRelease = ({ during }: InjectionPoint): boolean => during === 'release';
const outsideRelease = (point: InjectionPoint): boolean => !duringRelease(point);
const waits = ({ process }: InjectionPoint): boolean => process === 'B';
const changes = ({ operation }: InjectionPoint): boolean => !/^zookeeper\.(children|exists|get|sync)$/.test(operation);

/**
 * Returns the fault cases for two clients. Client A acquires the lock immediately, and client B has to wait.
 * @param expiryMs The time until an unreachable holder's lock expires.
 */
function faultCasesOn(services: readonly string[], expiryMs: number, hasSession: boolean): FaultCasePlan {
  const links = linkTargets(processes, services).map(({ target }) => target);
  // All servers receive the same commands, so it is enough to inject faults on the first and last servers.
  const ends = services.length > 1 ? { services: services.filter((_, i) => i % (services.length - 1) === 0) } : {};
  const ifSessionBased = (faultCase: FaultCase): FaultCase[] => (hasSession ? [faultCase] : []);
  const responseLost: FaultCase = { id: 'hold:discard-once', targets: links, until: { replies: 1, most: expiryMs } };
  const singleLeaseCases: FaultCase[] = [
    { ...responseLost, appliesAt: outsideRelease },
    // Make the `release` call fail only after another client has acquired the lock. If the client retries the call, it
    // risks releasing the new holder's lock.
    { ...responseLost, until: { moment: otherAcquired, most: expiryMs }, appliesAt: duringRelease },
    {
      id: 'hold:discard-repeatedly',
      targets: links,
      until: { replies: 9, most: 4 * expiryMs },
      appliesAt: outsideRelease,
    },
  ];
  return {
    visited: [
      { process: 'A', ...ends },
      { process: 'B', during: ['acquire'], ...ends },
    ],
    each: [
      ...(hasSession || services.length > 1 ? [responseLost] : singleLeaseCases),
      // A dropped write request can leave stale state on the server, and a session-based lock has no lease to clean it
      // up. Skip read requests, because dropping a read request has the same effect as dropping its response.
      ...ifSessionBased({ id: 'cut:discard', targets: links, until: { most: expiryMs / 10 }, appliesAt: changes }),
      { id: 'clock-ahead' },
      { id: 'clock-behind' },
      { id: 'freeze:long', until: { moment: otherAcquired, most: 2 * expiryMs } },
      // The holder releases the lock while the waiting client is inspecting it.
      ...ifSessionBased({ id: 'freeze:short', until: { moment: otherReleased, most: expiryMs / 2 }, appliesAt: waits }),
      { id: 'kill' },
      // Restore the link after the client has abandoned its session but before the server expires the session.
      ...ifSessionBased({ id: 'cut:until-expiry', targets: links, until: { most: 1.05 * expiryMs }, appliesAt: waits }),
      { id: 'cut:short', targets: links, until: { most: expiryMs / 2 } },
      { id: 'cut:long', targets: links, until: { most: 2 * expiryMs } },
    ],
  };
}

/**
 * Returns faults that delay traffic to or from the protected store. Each fault lasts until the lease expires or the
 * next lock holder writes to the store, but never longer than twice `expiryMs`.
 */
function faultsOnStore(store: string, expiryMs: number): FaultRange[] {
  const links = linkTargets(processes, [store]);
  const from = [holds, writes];
  const until = { moments: [lost, written, written], most: 2 * expiryMs };
  return [
    { kind: 'freeze', targets: clientTargets, from, until, weight: 4 },
    { kind: 'cut', targets: links, from, until, weight: 3 },
    { kind: 'hold', targets: links, from, until, weight: 2 },
    { kind: 'delay', targets: links, from, until, weight: 1 },
  ];
}

/**
 * Returns two failover faults. One fault makes the replica fall behind, and the other promotes the replica to primary.
 */
function failovers(follower: string, expiryMs: number): FaultRange[] {
  const targets = [{ target: follower, processes }];
  return [
    { kind: 'cut', targets, from: anywhere, until: { moments: [lost], most: 2 * expiryMs }, weight: 2 },
    { kind: 'promote', targets, from: anywhere, weight: 4 },
  ];
}
