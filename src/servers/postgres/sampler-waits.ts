/**
 * Finds the blockers of each waiting session from the rows of `pg_locks`. Calling `pg_blocking_pids` for each waiter
 * would lock the server's lock table once per call, and would list every session ahead in the queue.
 * Source: https://www.postgresql.org/docs/current/explicit-locking.html#TABLE-LOCK-COMPATIBILITY
 */

import { listedBlockers } from '../../common/inspector/wait-graph.ts';
import type { LockDetail } from '../../common/protocol/inspector/records.ts';

export interface LockRow {
  /** Equal for all locks on the same object. */
  readonly target: string;
  readonly kind: string;
  readonly mode: string;
  readonly granted: boolean;
  /** Null for a prepared transaction. */
  readonly pid: number | null;
  /** The virtual transaction ID, which all locks of a prepared transaction share. */
  readonly owner: string;
  readonly relation: number | null;
  /** How long the request has waited, in nanoseconds. Null in Postgres 13, and for a moment after the wait begins. */
  readonly waited: number | null;
}

export interface LockWait<Row> {
  readonly request: Row;
  readonly blockers: readonly Row[];
  readonly inferred: boolean;
}

const modes = [
  'AccessShareLock',
  'RowShareLock',
  'RowExclusiveLock',
  'ShareUpdateExclusiveLock',
  'ShareLock',
  'ShareRowExclusiveLock',
  'ExclusiveLock',
  'AccessExclusiveLock',
];
/** The rows and columns are in the order of `modes`. */
const conflictTable = ['.......X', '......XX', '....XXXX', '...XXXXX', '..XX.XXX', '..XXXXXX', '.XXXXXXX', 'XXXXXXXX'];

const conflicts = (a: LockRow, b: LockRow): boolean =>
  conflictTable[modes.indexOf(a.mode)]?.[modes.indexOf(b.mode)] === 'X';

/** A tuple lock stands for a row lock mode. Source: `tupleLockExtraInfo` in src/backend/access/heap/heapam.c */
const rowModes: Readonly<Record<string, string>> = {
  AccessShareLock: 'FOR KEY SHARE',
  RowShareLock: 'FOR SHARE',
  ExclusiveLock: 'FOR NO KEY UPDATE',
  AccessExclusiveLock: 'FOR UPDATE',
};

/** The mode of a lock on a transaction ID is omitted, because it says nothing about how the row is locked. */
export function detailOf({ kind, mode }: LockRow): LockDetail | undefined {
  if (kind === 'relation') return { scope: 'table', mode };
  if (kind === 'tuple') return { scope: 'record', mode: rowModes[mode] };
  return kind === 'transactionid' ? { scope: 'record' } : undefined;
}

/**
 * Returns one wait per request. Its blockers are the holders that conflict with it or, if there are none, the first
 * conflicting request in the queue.
 * @param groupOf returns the process that leads a parallel query. The locks of one group never conflict.
 */
export function lockWaits<Row extends LockRow>(
  locks: readonly Row[],
  groupOf: (pid: number) => number,
): LockWait<Row>[] {
  const ownerOf = ({ pid, owner }: Row): number | string => (pid === null ? owner : groupOf(pid));
  return [...Map.groupBy(locks, ({ target }) => target).values()].flatMap((rows) => {
    const holders = rows.filter(({ granted }) => granted);
    const queue = rows.filter(({ granted }) => !granted).sort((a, b) => (b.waited ?? 0) - (a.waited ?? 0));
    return queue.map((request, position) => {
      const blocks = (other: Row): boolean => ownerOf(other) !== ownerOf(request) && conflicts(request, other);
      const holding = new Map(holders.filter(blocks).map((holder) => [ownerOf(holder), holder]));
      if (holding.size > 0)
        return { request, blockers: listedBlockers([...holding.values()], position === 0), inferred: false };
      // A request that began later is ahead only if Postgres has reordered the queue to avoid a deadlock.
      const ahead = queue.findIndex(blocks);
      return { request, blockers: queue.slice(ahead, ahead + 1), inferred: ahead > position };
    });
  });
}
