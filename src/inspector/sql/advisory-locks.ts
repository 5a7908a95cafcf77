/**
 * Tracks Postgres advisory locks. Exact times and source lines come from traffic. Waiters and server-computed keys come
 * from samples.
 */
import { type Holder, type LockRecord, recordId } from '../../common/protocol/inspector/records.ts';
import type { ChangeCause } from '../../common/protocol/inspector/state.ts';
import type { SampledAdvisoryLock, SampledSession } from '../../servers/core/sample-types.ts';
import type { SampleTime, TrackerContext } from '../tracker.ts';
import type { Command, Reply } from '../traffic.ts';
import { type AdvisoryCall, advisoryCallsOf, isNumericKey } from './statements.ts';

const claimLimit = 1000;
const computedKeyLimit = 1000;

/** A session's granted or pending request for a lock. */
interface Claim extends SampledAdvisoryLock {
  readonly actor: Holder;
  /**
   * The number of session-level and transaction-level acquisitions that the proxy has observed. Both counts are 0 if
   * the lock request was discovered by sampling.
   */
  readonly counts: Record<AdvisoryCall['scope'], number>;
  /** The scope of a lock that was discovered by sampling, once a sample has revealed it. */
  sampledScope?: AdvisoryCall['scope'] | undefined;
}

const isSameLock = (a: SampledAdvisoryLock, b: SampledAdvisoryLock): boolean =>
  a.key === b.key && a.database === b.database;
const identityOf = ({ database, key, session, shared, granted }: SampledAdvisoryLock): string =>
  `${database} ${key} ${session} ${shared} ${granted}`;

/**
 * `pg_locks` does not show a lock's scope. It follows from the holder's state, or from a statement that acquired it.
 * @param isOnlyLock whether the session holds no other advisory lock, so that the statement need not spell out the key
 */
function scopeOf(lock: Claim, holder: SampledSession | undefined, isOnlyLock: boolean): Claim['sampledScope'] {
  if (lock.session === undefined) return 'transaction';
  if (holder?.state === 'idle') return 'session';
  if (holder?.state !== 'idle-in-transaction') return undefined;
  const calls = advisoryCallsOf(holder.statement, []).filter(({ action }) => action === 'lock' || action === 'try');
  return calls.find(({ key, action }) => key === lock.key || (isOnlyLock && action === 'lock' && !isNumericKey(key)))
    ?.scope;
}

function expiryOf(held: readonly Claim[]): LockRecord['expiry'] {
  const scopes = held.map(({ counts, sampledScope }) =>
    counts.session > 0 ? 'session' : counts.transaction > 0 ? 'transaction' : sampledScope,
  );
  // A shared lock lasts as long as its longest holder.
  if (scopes.includes('session')) return 'session';
  return scopes.length === 0 || scopes.includes(undefined) ? 'unknown' : 'transaction';
}

export class AdvisoryLocks {
  readonly #context: TrackerContext;
  readonly #claims = new Map<string, Claim>();
  /**
   * The last time a statement changed each session's locks. These timestamps prevent an older sample from overwriting
   * newer state.
   */
  readonly #changedAt = new Map<string | undefined, number>();
  /** Maps expressions such as hashtext('job') to their numeric keys, as discovered by sampling. */
  readonly #computedKeys = new Map<string, string>();

  constructor(context: TrackerContext) {
    this.#context = context;
  }

  completed(calls: readonly AdvisoryCall[], { connection, origin }: Command, { time, value, error }: Reply): void {
    const { session, database = '', client } = connection;
    this.#changedAt.set(session, time);
    for (const call of error ? [] : calls) {
      const key = this.#computedKeys.get(call.key) ?? call.key;
      const lock = { key, database, session, shared: call.shared, granted: true };
      if (call.action === 'unlock-all') this.release(session, 'session', time);
      else if (call.action === 'unlock') this.#unlock(lock, time);
      else if (call.action === 'lock' || (calls.length === 1 && returnedTrue(value))) {
        this.#acquire(lock, call, { client: client.id, session, since: time, ...origin });
      }
    }
    this.#drop((claim) => claim.session === session && !claim.granted, 'seen', time);
  }

  #acquire(lock: SampledAdvisoryLock, { scope }: AdvisoryCall, actor: Holder): void {
    // Remove any conflicting holders. The reply that grants the lock can arrive before the reply to the previous
    // holder's unlock request.
    const conflicts = (other: Claim): boolean =>
      other.granted && isSameLock(other, lock) && other.session !== lock.session && !(other.shared && lock.shared);
    this.#drop(conflicts, 'released', actor.since);
    this.#claims.delete(identityOf({ ...lock, granted: false }));
    const known = this.#claims.get(identityOf(lock));
    if (!known && this.#claims.size >= claimLimit) return;
    const counts = known?.counts ?? { session: 0, transaction: 0 };
    counts[scope]++;
    const first =
      known && !known.actor.sinceFirstSeen ? known.actor : { ...actor, since: known?.actor.since ?? actor.since };
    this.#claims.set(identityOf(lock), { ...lock, counts, actor: first });
    this.#publish(lock, 'acquired', actor.since);
  }

  #unlock(lock: SampledAdvisoryLock, time: number): void {
    const counts = this.#claims.get(identityOf(lock))?.counts;
    if (!counts) return;
    counts.session = Math.max(0, counts.session - 1);
    if (counts.session + counts.transaction === 0) this.#claims.delete(identityOf(lock));
    this.#publish(lock, 'released', time);
  }

  /** Releases all of a session's locks in the given scope ('session' or 'transaction'). */
  release(session: string | undefined, scope: AdvisoryCall['scope'], time: number): void {
    for (const [identity, claim] of this.#claims) {
      if (claim.session !== session || claim.counts[scope] === 0) continue;
      claim.counts[scope] = 0;
      if (claim.counts.session + claim.counts.transaction === 0) this.#claims.delete(identity);
      this.#changedAt.set(session, time);
      this.#publish(claim, 'released', time);
    }
  }

  sessionEnded(session: string, time: number): void {
    this.#drop((claim) => claim.session === session, 'session-ended', time);
  }

  sample(
    locks: readonly SampledAdvisoryLock[],
    { from, to }: SampleTime,
    actorOf: (lock: SampledAdvisoryLock) => Holder,
    sessionOf: (id: string) => SampledSession | undefined,
  ): void {
    for (const [session, time] of this.#changedAt) if (time < from) this.#changedAt.delete(session);
    const isCurrent = ({ session }: SampledAdvisoryLock): boolean => !this.#changedAt.has(session);
    const listed = new Set(locks.map(identityOf));
    const gone = [...this.#claims.values()].filter((claim) => isCurrent(claim) && !listed.has(identityOf(claim)));
    const added = locks
      .filter((lock) => isCurrent(lock) && !this.#claims.has(identityOf(lock)))
      .slice(0, Math.max(0, claimLimit - this.#claims.size + gone.length));
    for (const claim of gone) this.#claims.delete(identityOf(claim));
    for (const lock of added) {
      this.#claims.set(identityOf(lock), { ...lock, actor: actorOf(lock), counts: { session: 0, transaction: 0 } });
    }
    const resolved = gone.flatMap((claim) => (isNumericKey(claim.key) ? [] : (this.#resolve(claim, gone) ?? [])));
    const held = Map.groupBy(
      [...this.#claims.values()].filter((claim) => claim.granted && isCurrent(claim)),
      ({ session }) => session,
    );
    const scoped = [...held].flatMap(([session = '', claims]) =>
      claims.filter((claim) => {
        const before = claim.sampledScope;
        claim.sampledScope = scopeOf(claim, sessionOf(session), claims.length === 1) ?? before;
        return claim.sampledScope !== before;
      }),
    );
    const changed = new Map(
      [...gone, ...added, ...resolved, ...scoped].map((lock) => [`${lock.database} ${lock.key}`, lock]),
    );
    for (const lock of changed.values()) this.#publish(lock, 'seen', to);
  }

  /**
   * Finds the numeric key for a lock that was requested with an expression. This works only if the session has exactly
   * one such request and exactly one lock that was discovered by sampling.
   */
  #resolve(computed: Claim, gone: readonly Claim[]): Claim | undefined {
    const isOwn = ({ session }: Claim): boolean => session === computed.session;
    const [sampled, another] = [...this.#claims.values()].filter((claim) => isOwn(claim) && claim.actor.sinceFirstSeen);
    if (!sampled || another || gone.filter((claim) => isOwn(claim) && !isNumericKey(claim.key)).length > 1)
      return undefined;
    if (this.#computedKeys.size >= computedKeyLimit) this.#computedKeys.clear();
    this.#computedKeys.set(computed.key, sampled.key);
    this.#claims.set(identityOf(sampled), { ...computed, key: sampled.key });
    return sampled;
  }

  #drop(matches: (claim: Claim) => boolean, cause: ChangeCause, time: number): void {
    for (const [identity, claim] of this.#claims) {
      if (!matches(claim)) continue;
      this.#claims.delete(identity);
      this.#changedAt.set(claim.session, time);
      this.#publish(claim, cause, time);
    }
  }

  #publish(lock: SampledAdvisoryLock, cause: ChangeCause, time: number): void {
    const { server } = this.#context;
    const { key: name, database } = lock;
    const id = recordId(server, name, database);
    const claims = [...this.#claims.values()].filter((claim) => isSameLock(claim, lock));
    if (claims.length === 0) return this.#context.removeLock(id, cause, time);
    const held = claims.filter(({ granted }) => granted);
    const holders = held.map(({ actor, shared, counts }) => {
      const count = counts.session + counts.transaction;
      return { ...actor, ...(shared && { shared }), ...(count > 1 && { count }) };
    });
    const waiters = claims
      .filter(({ granted }) => !granted)
      .map(({ actor, shared }) => ({ ...actor, inferred: false, ...(shared && { shared }) }));
    this.#context.putLock(
      { id, server, name, database, kind: 'advisory', holders, waiters, expiry: expiryOf(held), renewals: 0 },
      cause,
      time,
    );
  }
}

/**
 * Returns whether the result is a single true value. Rows are JSON text, and multi-column results are resolved by
 * sampling instead.
 */
function returnedTrue(result: unknown): boolean {
  const [row = ''] = (result as { rows?: string[] } | undefined)?.rows ?? [];
  return /^\{"[^"]*":(true|"t")\}$/.test(row);
}
