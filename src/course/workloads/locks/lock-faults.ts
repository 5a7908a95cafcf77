/** The faults that a lock must tolerate. */
import type { FaultCase } from '../../../engine/search/fault-case-plan.ts';
import type { FaultRange, PlannedFault, TriggerRange } from '../../../engine/search/fault-schedule.ts';
import type { InjectionPoint } from '../../../engine/search/injection-points.ts';
import type { SearchSpace } from '../../../engine/search/search-plan.ts';
import { serverErrorCases } from '../../../engine/search/server-error-cases.ts';
import { scriptOf } from '../../../engine/search/workload/generate-scripts.ts';
import type { Workload } from '../../../engine/search/workload/workload.ts';
import type { LockSetup } from './lock-turns.ts';

export const processes = ['A', 'B', 'C'];

const acquires: TriggerRange = { when: 'begins', operation: 'acquire', upTo: 2 };
const holds: TriggerRange = { when: 'succeeds', operation: 'acquire', upTo: 2 };
const releases: TriggerRange = { when: 'begins', operation: 'release', upTo: 2 };
const sends: TriggerRange = { when: 'sends', upTo: 8 };
const freed: TriggerRange = { when: 'other-succeeds', operation: 'release', upTo: 3 };
const granted: TriggerRange = { when: 'granted', upTo: 1 };
const lost: TriggerRange = { when: 'lost', upTo: 1 };
const others: TriggerRange = { when: 'other-succeeds', operation: 'acquire', upTo: 1 };
const writes: TriggerRange = { when: 'begins', operation: 'write', upTo: 2 };
const written: TriggerRange = { when: 'other-succeeds', operation: 'write', upTo: 1 };
const clientTargets = processes.map((target) => ({ target, processes: [target] }));
const linkTargets = (services: readonly string[]): FaultRange['targets'] =>
  processes.flatMap((process) =>
    services.map((service) => ({ target: `${process}>${service}`, processes: [process] })),
  );
const anywhere = [acquires, holds, releases, sends];

/**
 * Returns the faults that random schedules can include.
 * @param expiryMs The time until an unreachable holder's lock expires. Faults last up to twice this time, so that the
 * lock can expire and another client can acquire it.
 */
export function faultsOn(services: readonly string[], survivesRestart: boolean, expiryMs: number): FaultRange[] {
  const links = linkTargets(services);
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
    { kind: 'sever', targets: links, from: [...anywhere, { ...granted, upTo: 2 }], weight: 2 },
    { kind: 'kill', targets: clientTargets, from: [...anywhere, { ...granted, upTo: 2 }], weight: 2 },
  ];
  if (!survivesRestart) return faults;
  faults.push({ kind: 'restart', targets: nodes, from: anywhere, weight: 1 });
  // Freeze a server only if other servers can keep serving requests.
  if (services.length > 1) faults.push({ kind: 'freeze', targets: nodes, from: anywhere, until: outlasted, weight: 2 });
  return faults;
}

/**
 * Returns faults that delay traffic to or from the protected store. Each fault lasts until the lease expires or the
 * next lock holder writes to the store, but never longer than twice `expiryMs`.
 */
export function faultsOnStore(store: string, expiryMs: number): FaultRange[] {
  const links = linkTargets([store]);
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
export function failovers(follower: string, expiryMs: number): FaultRange[] {
  const targets = [{ target: follower, processes }];
  return [
    { kind: 'cut', targets, from: anywhere, until: { moments: [lost], most: 2 * expiryMs }, weight: 2 },
    { kind: 'promote', targets, from: anywhere, weight: 4 },
  ];
}

/**
 * How long a majority's responses are delayed, in milliseconds. A client's timeout is unknown, so some delays must end
 * just before it and some after it.
 */
const quorumDelays = [40, 90, 400, 1200];

const another = (operation: string, nth = 1) => ({ when: 'other-succeeds', operation, nth }) as const;
const inRelease = ({ during }: InjectionPoint): boolean => during === 'release';
const outsideRelease = (point: InjectionPoint): boolean => !inRelease(point);
const waits = ({ process }: InjectionPoint): boolean => process === 'B';
const leads = (point: InjectionPoint): boolean => !waits(point) && !point.background;
const findsLockFree = (point: InjectionPoint): boolean => leads(point) && point.during === 'acquire';
const changes = ({ operation }: InjectionPoint): boolean => !/^zookeeper\.(children|exists|get|sync)$/.test(operation);

/** Returns the systematic faults for two clients. Client A acquires the lock immediately, and client B has to wait. */
export function systematicFaults(
  { service, services, lease, expiry, writes, follower }: LockSetup,
  workload: Workload,
  store: string | undefined,
): Required<Pick<SearchSpace, 'faultCases' | 'partitions'>> {
  const linksTo = (servers: readonly string[]): string[] => linkTargets(servers).map(({ target }) => target);
  const [targets, quorum] = [linksTo(services), services.length > 1];
  const only =
    (...inputs: string[]) =>
    () =>
      scriptOf(workload, [inputs]);
  const lost = { id: 'hold:discard-once', targets, until: { replies: 1, most: expiry } } as const;
  const outage = { id: 'cut:refuse', targets } as const;
  const lostOnLease: FaultCase[] = [
    { ...lost, appliesAt: outsideRelease },
    // The release fails only after another client has acquired the lock, so an unsafe retry hits the new holder.
    { ...lost, until: { moment: another('acquire'), most: expiry }, appliesAt: inRelease },
  ];
  const onLease: FaultCase[] = [
    { id: 'hold:discard-repeatedly', targets, until: { replies: 9, most: 4 * expiry }, appliesAt: outsideRelease },
    {
      id: 'hold:discard-late',
      targets,
      until: { most: 0.8 * lease },
      appliesAt: findsLockFree,
      script: only('longLease'),
    },
    // Skipped time could end another client's lease between its work and its write.
    {
      ...outage,
      until: { tries: 40, most: 4 * expiry, fastForward: !writes || undefined },
      appliesAt: findsLockFree,
      script: only('ordinary'),
    },
    { ...outage, until: { tries: 40, most: 2 * expiry }, appliesAt: (at) => !findsLockFree(at) },
  ];
  // Once the queue has been empty, a new holder's node can have the name that a late release still refers to.
  const refilled = { appliesAt: inRelease, script: only('ordinary', 'ordinary', 'afterLull', 'ordinary') };
  const onSession: FaultCase[] = [
    // No lease cleans up after a dropped write. Dropping a read has the same effect as dropping its response.
    { id: 'cut:discard', targets, until: { most: expiry / 10 }, appliesAt: changes },
    { ...outage, until: { tries: 40, most: expiry / 3 }, appliesAt: changes },
    { id: 'freeze:short', until: { moment: another('release'), most: expiry / 2 }, appliesAt: waits },
    // The link returns after the client has abandoned its session but before the server expires it.
    { id: 'cut:until-expiry', targets, until: { most: 1.05 * expiry }, appliesAt: waits },
    { id: 'freeze:overtaken', until: { moment: another('acquire', 2), most: 3 * expiry }, ...refilled },
    { ...lost, until: { moment: another('acquire', 2), most: expiry }, ...refilled },
  ];
  const toReplica = (replica: string): FaultCase[] => {
    const failover: FaultCase = {
      id: 'freeze:failover',
      failover: replica,
      until: { moment: another('write'), most: 2 * expiry },
      appliesAt: (at) => leads(at) && outsideRelease(at),
    };
    // Code can notice that its data is missing, but not that it is out of date.
    const stale = scriptOf(workload, [['replicated'], ['ordinary', 'ordinary', 'ordinary']]);
    return [
      { ...failover, revisits: true },
      { ...failover, script: () => stale },
    ];
  };
  // The lock expires while `acquire` waits for the store. The client regains either link first.
  const whileAtStore = (other: string): FaultCase[] =>
    [
      [service, other],
      [other, service],
    ].map((servers) => ({
      id: 'cut:long',
      servers: () => servers,
      until: { moment: another('acquire'), most: 2 * expiry, stagger: expiry },
      appliesAt: (at) => at.during === 'acquire' && at.service === other,
    }));
  // The cases that find the most bugs come first.
  const each: FaultCase[] = [
    ...(follower ? toReplica(follower) : []),
    ...(lease > 0 && !quorum ? lostOnLease : [lost]),
    ...(lease === 0 ? onSession : []),
    {
      id: 'freeze:long',
      revisits: !quorum,
      until: { moment: another(writes ? 'write' : 'acquire'), most: 2 * expiry },
    },
    ...(store && !follower ? whileAtStore(store) : []),
    { id: 'kill' },
    { id: 'clock-ahead' },
    { id: 'clock-behind' },
    ...(lease > 0 && !quorum ? onLease : []),
    // A third holder would hide what the paused client does to a free lock.
    {
      id: 'freeze:overtaken',
      until: { moment: another('release'), most: expiry + 2200 },
      appliesAt: leads,
      script: only('ordinary', 'ordinary'),
    },
    ...serverErrorCases(linksTo([...services.slice(0, 1), ...(store ? [store] : [])])).filter(
      // This error ends the connection, which the situation 'unconfirmed-write' covers.
      ({ id }) => id !== 'reject:57P01',
    ),
    { id: 'cut:short', targets, until: { most: expiry / 2 } },
    { id: 'cut:long', targets, until: { most: 2 * expiry } },
  ];
  // All servers receive the same commands, so it is enough to inject faults on the first and last servers.
  const ends = quorum ? { services: services.filter((_, i) => i % (services.length - 1) === 0) } : {};
  const after = (operation: string) => ({ when: 'succeeds', process: 'A', operation, nth: 1 }) as const;
  const until = { most: 2 * expiry };
  const [slowest = '', ...alsoSlow] = services.slice(Math.floor(services.length / 2)).map((one) => `A>${one}`);
  const slowQuorum = (most: number): PlannedFault => ({
    kind: 'hold',
    target: slowest,
    also: alsoSlow,
    from: { ...after('acquire'), when: 'begins' },
    until: { most },
  });
  return {
    faultCases: {
      visited: [
        { process: 'A', ...ends },
        { process: 'B', during: ['acquire'], ...ends },
      ],
      each,
    },
    partitions: {
      links: targets.filter((link) => !link.startsWith('C>')),
      until,
      quorum,
      correlated: [
        ...(quorum ? quorumDelays.map(slowQuorum) : []),
        // The holder and the first waiter crash, so the last client can rely on neither.
        { kind: 'kill', target: 'A', also: ['B'], from: after('work') },
      ],
      moments: [
        { from: after('acquire'), until },
        { from: after('work'), until: { most: expiry / 5, sever: true } },
      ],
    },
  };
}
