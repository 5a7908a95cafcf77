/** Joins lock waiters and blocked transactions from all servers into one wait-for graph. */
import type { Holder, LockRecord, Snapshot, TransactionRecord, Waiter } from '../protocol/inspector/records.ts';

/** A node in the wait-for graph. Each node is a transaction, a lock holder or a lock waiter. */
export type Party = { readonly id: string } & (
  | { readonly role: 'transaction'; readonly actor: TransactionRecord }
  | { readonly role: 'holder'; readonly actor: Holder; readonly lock: LockRecord }
  | { readonly role: 'waiter'; readonly actor: Waiter; readonly lock: LockRecord }
);

export interface WaitEdge {
  readonly from: Party;
  readonly to: Party;
  /**
   * The lock holder, earlier waiter or transaction that is blocking `from`. Normally, `to` is the same node. If the
   * blocking client is itself waiting, `to` is the node that represents that client's wait.
   */
  readonly resource: Party;
  readonly inferred: boolean;
}

export interface WaitNode {
  readonly party: Party;
  /** The edge to the parent node. A root node has an edge only if it is part of a cycle. */
  readonly edge: WaitEdge | undefined;
  /** Whether the edge is inferred or, for a root blocker, whether it is only a candidate. */
  readonly inferred: boolean;
  /** True for a root that is itself waiting, for a blocker that the Inspector cannot see. */
  readonly isBlockerUnknown: boolean;
  readonly inCycle: boolean;
  readonly children: readonly WaitNode[];
}

type Records = Pick<Snapshot, 'locks' | 'transactions'>;
type Task = { readonly task?: string | undefined };

/**
 * Returns whether a client performed two actions in the same thread or request. Returns undefined if this cannot be
 * determined.
 */
export function isSameTask({ task: a }: Task, { task: b }: Task): boolean | undefined {
  if (a === undefined || b === undefined || a.split(':')[0] !== b.split(':')[0]) return undefined;
  return a === b;
}

type Caller = Task & { readonly client?: string | undefined };

/** A thread or an asyncio task makes one call at a time. A Node request can make several, so it does not count. */
export const isSameThread = (a: Caller, b: Caller): boolean =>
  a.task === b.task && a.client === b.client && /^(thread|pythread|asyncio):/.test(a.task ?? '');

export const serverOf = (party: Party): string =>
  party.role === 'transaction' ? party.actor.server : party.lock.server;

/** Returns the time at which the party entered its current state. */
export const stateSince = (party: Party): number =>
  party.role === 'transaction' ? party.actor.stateSince : party.actor.since;

/** A database session runs one statement at a time, unlike a Redis connection or a ZooKeeper session. */
export const isDatabaseSession = (party: Party): boolean =>
  party.role === 'transaction' || party.lock.kind === 'advisory';

const isSameDatabase = (a: Party, b: Party): boolean =>
  isDatabaseSession(a) && isDatabaseSession(b) && serverOf(a) === serverOf(b);

const isSameSession = (a: Party, b: Party): boolean =>
  isSameDatabase(a, b) && a.actor.session !== undefined && a.actor.session === b.actor.session;

/** Returns whether the server left open which of several transactions is blocking `from`. */
export const isCandidate = ({ from, resource }: WaitEdge): boolean =>
  from.role === 'transaction' &&
  resource.role === 'transaction' &&
  from.actor.blockedBy.some(({ transaction, inferred }) => inferred && transaction === resource.actor.id);

/**
 * Only the first waiter in a queue lists all of its blockers. Otherwise, the size of a report would be the product of
 * the numbers of holders and waiters.
 */
export const listedBlockers = <T>(blockers: readonly T[], isFirst: boolean): readonly T[] =>
  isFirst ? blockers : blockers.slice(0, 8);

interface Wait {
  readonly party: Party;
  /** Empty if the blocker is unknown. */
  readonly blockers: readonly { readonly resource: Party; readonly inferred: boolean }[];
}

function waitsOf({ locks, transactions }: Records): Wait[] {
  const parties = new Map(
    transactions.map((actor) => [actor.id, { id: `transaction/${actor.id}`, role: 'transaction', actor } as const]),
  );
  const waits: Wait[] = Array.from(parties.values(), (party) => ({
    party,
    blockers: party.actor.blockedBy.flatMap(({ transaction, inferred }) => {
      const resource = parties.get(transaction);
      return resource ? [{ resource, inferred }] : [];
    }),
  }));
  const lockWaits = locks.flatMap(waitsForLock).filter(({ blockers }) => blockers.length > 0);
  const sessionOf = (party: Party): string => `${serverOf(party)} ${party.actor.session}`;
  const explained = new Set(lockWaits.map(({ party }) => sessionOf(party)));
  const isBlocked = (party: Party): boolean =>
    party.role === 'transaction' && party.actor.state === 'blocked' && !explained.has(sessionOf(party));
  return [...waits.filter(({ party, blockers }) => blockers.length > 0 || isBlocked(party)), ...lockWaits];
}

function waitsForLock(lock: LockRecord): Wait[] {
  if (lock.waiters.length === 0) return [];
  const holders = lock.holders.map(
    (actor, i) => ({ id: `holder/${lock.id}/${i}`, role: 'holder', actor, lock }) as const,
  );
  const queue = lock.waiters.map(
    (actor, i) => ({ id: `waiter/${lock.id}/${i}`, role: 'waiter', actor, lock }) as const,
  );
  return queue.map((party, position) => {
    const { shared, inferred } = party.actor;
    const conflicts = (other: Party & { readonly actor: Pick<Holder, 'shared'> }): boolean =>
      !isSameSession(other, party) && !(shared && other.actor.shared);
    const holding = listedBlockers(holders.filter(conflicts), position === 0);
    // A shared request that is compatible with the holders still waits behind an exclusive request.
    const ahead = shared && holding.length === 0 ? queue.find(conflicts) : undefined;
    return { party, blockers: (ahead ? [ahead] : holding).map((resource) => ({ resource, inferred })) };
  });
}

const electionName = /(?<![a-z])(leader(?!.?board)|election|latch)|Leader(?!.?board)|Election/;

/**
 * Returns whether the party is a candidate in a leader election. Candidates wait in the background, without blocking
 * their process.
 */
export const isStandby = (party: Party): boolean =>
  party.role === 'waiter' &&
  (electionName.test(party.lock.name) || /latch-\d{10}$/.test(party.lock.holders[0]?.token ?? ''));

/**
 * Returns the lock waits that are probably preventing a client from releasing `resource`. No server can observe this
 * dependency, so the result is an inference.
 */
function inferredWaits(resource: Party, clientWaits: readonly Wait[]): Wait[] {
  if (resource.role === 'transaction' && resource.actor.state !== 'idle-in-transaction') return [];
  // Two sessions from the same connection pool usually do independent work, even when they serve the same request.
  const related = clientWaits.filter(
    ({ party }) => !isSameDatabase(resource, party) || isSameThread(resource.actor, party.actor),
  );
  if (related.length === 0) return [];
  const { client, connection } = resource.actor;
  const internalWaits = clientWaits.flatMap(({ party, blockers }) =>
    blockers.flatMap(({ resource: { actor } }) =>
      actor.client === client ? { waiter: party.actor, owner: actor } : [],
    ),
  );
  // If a process is waiting for a lock that it also holds, it must be running several tasks. The tasks can be
  // distinguished only if they use separate connections.
  const hasOwnConnection =
    connection !== undefined && internalWaits.every(({ waiter, owner }) => waiter.connection !== owner.connection);
  return related.filter(({ party, blockers }) => {
    if (stateSince(party) < resource.actor.since || blockers.some((one) => one.resource === resource)) return false;
    if (isStandby(party)) return false;
    // A thread that is queued behind other waiters may be waiting for itself, and `resource` then remains the root.
    if (isSameDatabase(resource, party)) {
      const isQueued = blockers.some(
        (one) => one.resource.role === 'transaction' && one.resource.actor.state === 'blocked',
      );
      const isPolling = party.role === 'waiter' && party.actor.inferred;
      return !isQueued && !isPolling;
    }
    const mayBeSameTask = internalWaits.length === 0 || (hasOwnConnection && party.actor.connection === connection);
    // A lock usually protects a statement, so that link is assumed even among several tasks.
    const isGuardedStatement = !isDatabaseSession(resource) && isDatabaseSession(party);
    return isSameTask(resource.actor, party.actor) ?? (isGuardedStatement || mayBeSameTask);
  });
}

export const waitEdges = (records: Records): WaitEdge[] => edgesOf(waitsOf(records));

function edgesOf(waits: readonly Wait[]): WaitEdge[] {
  const byClient = Map.groupBy(waits, ({ party }) => party.actor.client);
  const owners = new Map<Party, { to: Party; inferred: boolean }[]>();
  const resolve = (resource: Party): { to: Party; inferred: boolean }[] => {
    const observed = waits.find(({ party }) => party === resource || isSameSession(party, resource));
    if (observed) return [{ to: observed.party, inferred: false }];
    const { client } = resource.actor;
    const inferred = client === undefined ? [] : inferredWaits(resource, byClient.get(client) ?? []);
    if (inferred.length === 0) return [{ to: resource, inferred: false }];
    return inferred.map(({ party }) => ({ to: party, inferred: true }));
  };
  return waits.flatMap(({ party: from, blockers }) =>
    blockers.flatMap(({ resource, inferred }) => {
      const targets = owners.get(resource) ?? resolve(resource);
      owners.set(resource, targets);
      return targets.map((target) => ({ from, to: target.to, resource, inferred: inferred || target.inferred }));
    }),
  );
}

/** Returns disjoint cycles in the wait-for graph. Each cycle is an ordered list of edges. */
export function waitCycles(edges: readonly WaitEdge[]): WaitEdge[][] {
  const outgoing = Map.groupBy(edges, ({ from }) => from);
  const visited = new Set<Party>();
  const search = (party: Party, path: readonly WaitEdge[]): WaitEdge[] | undefined => {
    const start = path.findIndex(({ from }) => from === party);
    if (start >= 0) return path.slice(start);
    if (visited.has(party)) return undefined;
    visited.add(party);
    for (const edge of outgoing.get(party) ?? []) {
      const cycle = search(edge.to, [...path, edge]);
      if (cycle) return cycle;
    }
    return undefined;
  };
  return [...outgoing.keys()].map((party) => search(party, [])).filter((cycle) => cycle !== undefined);
}

/**
 * Returns one wait-for tree per root. A node appears in several trees if it has more than one root, but only its first
 * appearance has children.
 */
export function waitTrees(records: Records): WaitNode[] {
  const waits = waitsOf(records);
  const edges = edgesOf(waits);
  const incoming = Map.groupBy(edges, ({ to }) => to);
  const waiting = new Set(waits.map(({ party }) => party));
  const unexplained = new Set(waits.flatMap(({ party, blockers }) => (blockers.length === 0 ? party : [])));
  const cycles = waitCycles(edges);
  const cyclic = new Set(cycles.flat().map(({ from }) => from));
  const expanded = new Set<Party>();
  const tree = (party: Party, edge: WaitEdge | undefined, shown: Set<Party>): WaitNode => {
    const blocked = expanded.has(party) ? [] : (incoming.get(party) ?? []);
    expanded.add(party);
    const direct = blocked.filter(({ from }) => !shown.has(from) && shown.add(from));
    return {
      party,
      edge,
      inferred: edge?.inferred ?? (blocked.length > 0 && blocked.every(isCandidate)),
      isBlockerUnknown: unexplained.has(party),
      inCycle: cyclic.has(party),
      children: direct.map((one) => tree(one.from, one, shown)),
    };
  };
  const byAge = (a: Party, b: Party): number => a.actor.since - b.actor.since;
  const roots = [
    ...[...incoming.keys()].filter((party) => !waiting.has(party)).sort(byAge),
    ...[...unexplained].sort(byAge),
  ];
  return [
    ...cycles.flatMap(([edge]) => (edge ? tree(edge.from, edge, new Set([edge.from])) : [])),
    ...roots.map((root) => tree(root, undefined, new Set([root]))),
  ];
}
