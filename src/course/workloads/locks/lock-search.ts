/** The fault search for locks, in which all clients contend for one key. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import type { CheckResult } from '../../../engine/checkers/core/check-result.ts';
import { byLeader } from '../../../engine/checkers/core/leader-view.ts';
import { checkWrites, type WritesOptions } from '../../../engine/checkers/locks/fencing/stale-writes.ts';
import { checkLeaseValidity } from '../../../engine/checkers/locks/leases/overstated-lease.ts';
import { checkRenewal } from '../../../engine/checkers/locks/leases/renewal.ts';
import { checkLeaseLength } from '../../../engine/checkers/locks/leases/wrong-lease.ts';
import { checkRefusals } from '../../../engine/checkers/locks/lock-refusals.ts';
import { checkLockUnderFaults } from '../../../engine/checkers/locks/lock-under-faults.ts';
import { sampledMajority } from '../../../engine/checkers/locks/model/server-grants.ts';
import { withSettledFailover } from '../../../engine/checkers/locks/model/settled-failover.ts';
import { checkQuorumUnderFaults } from '../../../engine/checkers/locks/quorum/majority-granted.ts';
import { checkStoppedWhenSuspended } from '../../../engine/checkers/locks/sessions/stopped-when-suspended.ts';
import { checkStoppedAfterLoss } from '../../../engine/checkers/locks/stopped-after-loss.ts';
import { checkLiveness } from '../../../engine/checkers/locks/waiting/liveness.ts';
import { clients } from '../../../engine/processes/process-spec.ts';
import { isDisruptive } from '../../../engine/search/injection-points.ts';
import type { Race } from '../../../engine/search/interleavings.ts';
import type { LabSearch } from '../../lab-search.ts';
import { readLock } from './lock-calls.ts';
import { failovers, faultsOn, faultsOnStore, processes, systematicFaults } from './lock-faults.ts';
import { lockSituations } from './lock-situations.ts';
import { type LockSetup, LockTurns } from './lock-turns.ts';
import { lockWorkload } from './lock-workload.ts';
import { lockOutcomes, lockWording } from './model.ts';
import { sessionInDoubt } from './session-scenarios.ts';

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
   * code can guarantee mutual exclusion in this setup, so a run with such faults checks only the writes and liveness.
   */
  readonly follower?: string;
  /** What the task promises besides a safe lock. Default: everything. An empty list searches without the model. */
  readonly promises?: readonly (typeof lockPromises)[number][];
  /** The leases that one client requests in turn, in milliseconds. Default: one that is not whole seconds. */
  readonly leases?: readonly number[] | undefined;
}

export const lockPromises = ['release-result', 'no-refusal', 'lease-length'] as const;

/** The store that a lock protects. Faults can affect its links, but the server itself stays up. */
export interface ProtectedStore extends WritesOptions {
  readonly service: string;
  /** The name prefix of the tables to observe. */
  readonly watch: string;
}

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
  const { promises = lockPromises, leases = [1500] } = search;
  const expiry = sessionTimeout ?? lease;
  const lock: LockSetup = {
    key,
    service: services[0] ?? '',
    services,
    quiet: expiry + slack,
    lease: sessionTimeout ? 0 : lease,
    expiry,
    wakes,
    writes: protects !== undefined,
    renews: protects !== undefined && !sessionTimeout && !follower,
    follower,
  };
  const workload: ReturnType<typeof lockWorkload> = {
    ...lockWorkload(lock, leases),
    ...(promises.length > 0 && {
      model: {
        ...lockWording,
        outcomes: lockOutcomes(promises.includes('release-result')),
        read: (run) => [readLock(run, lock, protects?.store)],
      },
      situations: lockSituations(lock, leases),
    }),
  };
  return {
    processes: clients('lock', ...processes),
    watch: [key, ...(protects ? [protects.watch] : []), ...(follower ? ['replication'] : [])],
    workload,
    faults: [
      ...faultsOn(services, survivesRestart, expiry),
      ...(protects ? faultsOnStore(protects.service, expiry) : []),
      ...(follower ? failovers(follower, expiry) : []),
    ],
    ...systematicFaults(lock, workload, protects?.service),
    // A quorum lock would reach the race's command limit before either client acquired the lock.
    ...(services.length === 1 && { race: raceFor(wakes ? { ...lock, quiet: wakeTimeoutMs + 100 } : lock) }),
    scenarios: sessionTimeout ? [sessionInDoubt(lock)] : [],
    check: (events) => check(events, search, lock),
  };
}

/** Builds a race in which clients A and B try to acquire the lock at the same time. */
function raceFor(lock: LockSetup): Race {
  return {
    contenders: [{ process: 'A' }, { process: 'B' }],
    // A queue-based lock needs more commands than a lease-based lock.
    commands: lock.lease === 0 ? 5 : 3,
    symmetric: true,
    async run(stage) {
      const turns = new LockTurns(stage, lock);
      const take = (name: string): Promise<boolean> => turns.take(name, () => 60, 2 * lock.lease);
      // Client C uses the lock first, so that one-time setup such as script loading happens before the race.
      await take('C');
      await Promise.all(['A', 'B'].map(take));
    },
  };
}

/** Checks the lock, the writes that it protects and each refusal. The model judges the other results. */
function check(events: readonly HistoryEvent[], search: LockSearch, lock: LockSetup): CheckResult {
  const { key, services, protects, follower, sessionTimeout, wakes, promises = lockPromises } = search;
  const quiet = wakes && !events.some(isDisruptive) ? wakeTimeoutMs : lock.quiet - 100;
  const seen = follower ? byLeader(events, [...services, follower]) : events;
  const written = protects && checkWrites(follower ? withSettledFailover(seen, key, follower) : seen, key, protects);
  const onFollower = events.filter((event) => event.type === 'fault').filter(({ target }) => target === follower);
  if (written && onFollower.length > 0) {
    // Until the failover, a client may wait for a replica that has fallen behind.
    const isPromoted = onFollower.some(({ fault }) => fault === 'promote');
    return (isPromoted && written.outcome !== 'violated' && checkLiveness(events, key, quiet)) || written;
  }
  // No single server shows who holds a quorum lock, so its holder has no time limit for finding out. With a replica, a
  // client cannot trust a grant that it did not see, so it may wait for the lease to expire.
  const held =
    services.length === 1
      ? checkLockUnderFaults(seen, key, { ...(!follower && { toFindItself }), quiet })
      : checkQuorumUnderFaults(events, key, services, { quiet });
  // Only a pause makes one waiter grant the lock to another, so it does not excuse a wrong lease.
  const leased = wakes ? seen.filter((event) => event.type !== 'fault' || event.fault !== 'freeze') : seen;
  const all = [
    held,
    written,
    protects && sessionTimeout ? checkStoppedWhenSuspended(events, key, sessionTimeout) : undefined,
    lock.renews ? checkRenewal(events, key) : undefined,
    protects && !follower ? checkStoppedAfterLoss(events, key, sessionTimeout) : undefined,
    !sessionTimeout && promises.includes('lease-length') ? checkLeaseLength(leased, key) : undefined,
    services.length > 1 ? checkLeaseValidity(sampledMajority(events, key, services), key) : undefined,
  ];
  return (
    all.find((one) => one?.outcome === 'violated') ??
    (promises.includes('no-refusal') ? checkRefusals(seen, key, services) : undefined) ??
    (written?.outcome === 'holds' ? written : held)
  );
}
