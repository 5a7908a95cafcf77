/** Combines the process list, InnoDB's locks, metadata locks and XA branches into one sample. */

import { listedBlockers } from '../../../common/inspector/wait-graph.ts';
import type { LockDetail } from '../../../common/protocol/inspector/records.ts';
import type { SampledPrepared, SampledSession, SqlSample } from '../../core/sample-types.ts';
import { type InnoDbTransaction, identityOf } from '../innodb-status.ts';
import { tableName } from '../lock-waits.ts';
import type { BranchMatcher } from './branch-matcher.ts';
import type { InnoDbLocks } from './innodb-tables.ts';
import { type MetadataLock, namedLock } from './metadata-locks.ts';
import { detailOf, metadataWaits } from './metadata-waits.ts';
import { isIdle, isRunning, type Programs, type Thread } from './threads.ts';

export interface Readings {
  readonly threads: readonly Thread[];
  readonly innoDb: InnoDbLocks;
  readonly metadata: readonly MetadataLock[];
  readonly branches: readonly string[];
  readonly matcher: BranchMatcher;
  readonly programs: Programs;
}

type Wait = NonNullable<SampledSession['wait']>;
type Held = { readonly table: string; readonly lock: LockDetail | undefined };

const maxHolds = 20;

/** A session keeps a lock in these modes only until its transaction ends. */
const isTransactional = ({ mode }: MetadataLock): boolean => mode === 'SHARED_READ' || mode === 'SHARED_WRITE';

function distinctHolds(held: readonly Held[]): Pick<SampledSession, 'holds'> {
  const all = held.flatMap(({ table, lock }) => (lock ? { table, ...lock } : []));
  const holds = [...new Map(all.map((one) => [JSON.stringify(one), one])).values()].slice(0, maxHolds);
  return holds.length > 0 ? { holds } : {};
}

class SampleBuilder {
  readonly #readings: Readings;
  readonly #transactions: ReadonlyMap<number, InnoDbTransaction>;
  readonly #waits = new Map<number, Omit<Wait, 'age'>>();
  /** The InnoDB locks that are known to block a session, by transaction. */
  readonly #contended = new Map<string, Held[]>();
  /** The granted metadata locks that block a session, by thread ID. */
  readonly #blocking = new Map<number, Set<MetadataLock>>();
  /** The last blocker of each list that an earlier waiter has shown in full. */
  readonly #listed = new Set<unknown>();

  constructor(readings: Readings) {
    this.#readings = readings;
    this.#transactions = new Map(readings.innoDb.transactions.flatMap((one) => (one.pid ? [[one.pid, one]] : [])));
    this.#addInnoDbWaits();
    this.#addMetadataWaits();
  }

  build(): SqlSample {
    const { threads, metadata, branches, programs } = this.#readings;
    const named = metadata.filter(({ type, pid }) => type === namedLock && pid !== 0);
    const holders = new Set([...named.map(({ pid }) => pid), ...this.#blocking.keys()]);
    const groups = Map.groupBy(threads, (thread) => programs.groupOf(thread));
    const sessions = threads.flatMap((thread) => {
      const transaction = this.#transactions.get(thread.pid);
      // If a session's transaction is prepared, report the prepared branch instead of the session.
      if (this.#branchesOf(transaction).length > 0) return [];
      if (!transaction && !isRunning(thread) && !holders.has(thread.pid) && !this.#waits.has(thread.pid)) return [];
      const key = programs.groupOf(thread);
      return { ...this.#sessionOf(thread, transaction), group: { key, size: groups.get(key)?.length ?? 1 } };
    });
    const advisoryLocks = named.map(({ name, pid, granted }) => ({
      key: name ?? '',
      database: '',
      session: String(pid),
      shared: false,
      granted,
    }));
    return { kind: 'sql', sessions, prepared: branches.map((gid) => this.#preparedOf(gid)), advisoryLocks };
  }

  #addInnoDbWaits(): void {
    const { threads, innoDb } = this.#readings;
    for (const thread of threads) {
      const wait = innoDb.waits.get(thread.pid);
      if (!wait || isIdle(thread)) continue;
      const { type, lock, inferred, details } = wait;
      const table = tableName(wait.table);
      const blockers = this.#shown(wait.transactions).flatMap((holder) => {
        const detail = details?.get(holder);
        const held = this.#contended.get(identityOf(holder)) ?? [];
        // A waiting blocker may only have requested its lock.
        if (!inferred && table) held.push({ table, lock: holder.isWaiting ? undefined : detail });
        this.#contended.set(identityOf(holder), held);
        return this.#blockersOf(holder.pid, this.#branchesOf(holder), inferred, detail);
      });
      this.#addWait(thread.pid, { type, name: table, lock, blockers });
    }
  }

  #addMetadataWaits(): void {
    const { threads, metadata, innoDb } = this.#readings;
    const detached = innoDb.transactions.flatMap((one) => (one.pid === 0 ? this.#branchesOf(one) : []));
    for (const [pid, { inferred, ...wait }] of metadataWaits(metadata, threads, new Set(this.#transactions.keys()))) {
      const blockers = this.#shown(wait.blockers).flatMap((lock) => {
        const transaction = this.#transactions.get(lock.pid);
        // MySQL lists the locks of a detached branch under the session that prepared it.
        const isDetached = lock.pid === 0 || (!transaction && lock.granted && isTransactional(lock));
        const gids = isDetached ? detached : this.#branchesOf(transaction);
        if (lock.granted && gids.length === 0)
          this.#blocking.set(lock.pid, (this.#blocking.get(lock.pid) ?? new Set<MetadataLock>()).add(lock));
        const isGuess = isDetached && lock.pid !== 0 && gids.length > 0;
        return this.#blockersOf(lock.pid, gids, inferred || isGuess, detailOf(lock));
      });
      this.#addWait(pid, { ...wait, blockers });
    }
  }

  #addWait(pid: number, wait: Omit<Wait, 'age'>): void {
    const distinct = new Map(wait.blockers.map((one) => ['gid' in one ? `xa ${one.gid}` : one.session, one]));
    this.#waits.set(pid, { ...wait, blockers: [...distinct.values()] });
  }

  #shown<T>(blockers: readonly T[]): readonly T[] {
    const isFirst = !this.#listed.has(blockers.at(-1));
    this.#listed.add(blockers.at(-1));
    return listedBlockers(blockers, isFirst);
  }

  #branchesOf(transaction: InnoDbTransaction | undefined): readonly string[] {
    return transaction ? this.#readings.matcher.candidates(transaction.id) : [];
  }

  #blockersOf(pid: number, gids: readonly string[], inferred: boolean, lock: LockDetail | undefined): Wait['blockers'] {
    if (gids.length === 0) return pid === 0 ? [] : [{ session: String(pid), inferred, lock }];
    return gids.map((gid) => ({ gid, inferred: inferred || this.#readings.branches.length > 1, lock }));
  }

  #rowLocksOf(transaction: InnoDbTransaction | undefined): Held[] {
    const id = transaction ? identityOf(transaction) : '';
    return [...(this.#contended.get(id) ?? []), ...(this.#readings.innoDb.holds?.get(id) ?? [])];
  }

  #tablesOf(transaction: InnoDbTransaction | undefined): string[] {
    return [...new Set(this.#rowLocksOf(transaction).map(({ table }) => table))];
  }

  #sessionOf(thread: Thread, transaction: InnoDbTransaction | undefined): SampledSession {
    const wait = this.#waits.get(thread.pid);
    const blocking = [...(this.#blocking.get(thread.pid) ?? [])];
    const reported = blocking.flatMap((lock) =>
      lock.inferred ? [] : { table: lock.name ?? '', lock: detailOf(lock) },
    );
    // InnoDB does not list a transaction that has opened a table without reading it.
    const idleState = transaction || blocking.some(isTransactional) ? 'idle-in-transaction' : 'idle';
    return {
      id: String(thread.pid),
      name: this.#readings.programs.nameOf(thread),
      state: isIdle(thread) ? idleState : 'active',
      statement: thread.statement ?? '',
      transactionAge: transaction?.age,
      stateAge: thread.age,
      tables: this.#tablesOf(transaction),
      ...distinctHolds([...reported, ...this.#rowLocksOf(transaction)]),
      ...(wait && { wait: { ...wait, age: thread.age } }),
    };
  }

  #preparedOf(gid: string): SampledPrepared {
    const { innoDb, threads, matcher } = this.#readings;
    const transaction = innoDb.transactions.find(({ id }) => matcher.branchOf(id) === gid);
    const thread = threads.find(({ pid }) => pid === transaction?.pid);
    const tables = this.#tablesOf(transaction);
    // The server does not record when a branch was prepared, so the session's idle time serves as an estimate.
    return thread
      ? { gid, tables, age: thread.age, session: String(thread.pid) }
      : { gid, tables, age: transaction?.age };
  }
}

export const sampleOf = (readings: Readings): SqlSample => new SampleBuilder(readings).build();
