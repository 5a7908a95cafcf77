/**
 * Versioned writes, which tolerate duplicated and reordered requests. The sender numbers each key's changes from 1. The
 * store accepts a write only if its version is higher than the stored one, no matter which instance sends it.
 *
 * A delete leaves a tombstone, which is a row with a version but no value. Without the tombstone, a delayed insert
 * would find no newer version and would resurrect the deleted data.
 *
 * Sources:
 * - Last writer wins: Martin Kleppmann, "Designing Data-Intensive Applications", chapter 5
 * - Tombstones: https://cassandra.apache.org/doc/latest/cassandra/managing/operating/compaction/tombstones.html
 *
 * Guarantees: once all writes to a key have arrived, the key has the value of the highest version. Works behind
 * PgBouncer in transaction mode.
 *
 * Requirements: a single owner must assign each key's versions. Two senders with separate counters would produce
 * duplicate versions, and timestamps are unsafe because clocks can go backward.
 *
 * Limits: `writeNewer` skips late writes, so each write must carry the whole value. For relative changes, use
 * `writeNext`. With that function, a missing version blocks all later changes to the same key.
 */

/** A Postgres session, which runs one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The Postgres database that contains the `entry` table. */
export interface Database extends Session {
  /** Runs `work` in a transaction, committing if it resolves and rolling back if it throws. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** A key's new value and version. */
export interface Write {
  readonly key: string;
  /** The version of this write within its key, starting at 1. */
  readonly version: number;
  /** The new JSON-serializable value, or null to delete the key. */
  readonly value: unknown;
}

/**
 * SQL that creates the `entry` table, which stores each key's value and version. A row without a value is either a
 * tombstone or a key that has not been written yet.
 *
 * Tombstones from {@link writeNext} have `written_at = 'infinity'` and are never purged. The key's next change may
 * arrive at any time, and it can be applied only if the previous version is still stored.
 */
export const entryTable = `
CREATE TABLE entry (
  key text PRIMARY KEY,
  version bigint NOT NULL DEFAULT 0,
  value jsonb,
  written_at timestamptz NOT NULL DEFAULT now()
);`;

// Compare and write in one statement. With a separate read, a concurrent write could commit in between.
const newer = `
INSERT INTO entry AS e (key, version, value) VALUES ($1, $2, $3)
ON CONFLICT (key) DO UPDATE SET version = EXCLUDED.version, value = EXCLUDED.value, written_at = now()
WHERE e.version < EXCLUDED.version`;

/**
 * Writes or deletes a key, unless the store already has the same or a newer version.
 * @returns false if the write was skipped as a duplicate or out of date. There is no need to retry it.
 */
export async function writeNewer(session: Session, { key, version, value }: Write): Promise<boolean> {
  const { rowCount } = await session.query(newer, [key, version, json(value)]);
  return rowCount === 1;
}

/**
 * Applies a change only if its version directly follows the key's stored version. It runs in its own transaction.
 * @param change computes the new value from the old one, and may be async. null means no value.
 * @returns 'written' on success, 'known' if this version was already applied, or 'early' if an earlier version is still
 * missing. Retry an early change after the missing version arrives.
 */
export function writeNext(
  database: Database,
  { key, version }: Pick<Write, 'key' | 'version'>,
  change: (value: unknown) => unknown,
): Promise<'written' | 'known' | 'early'> {
  return database.transaction(async (session) => {
    // Make sure that there is a row to lock, even for the first version.
    await session.query('INSERT INTO entry (key) VALUES ($1) ON CONFLICT DO NOTHING', [key]);
    const { rows } = await session.query<{ version: string; value: unknown }>(
      'SELECT version, value FROM entry WHERE key = $1 FOR UPDATE',
      [key],
    );
    const known = Number(rows[0]?.version);
    if (version <= known) return 'known';
    if (version > known + 1) return 'early';
    await session.query(
      `UPDATE entry SET version = $2, value = $3, written_at = CASE WHEN $3::jsonb IS NULL THEN 'infinity' ELSE now() END
       WHERE key = $1`,
      [key, version, json(await change(rows[0]?.value ?? null))],
    );
    return 'written';
  });
}

/** Returns a key's current value, or undefined if the key was never written or has been deleted. */
export async function readEntry(session: Session, key: string): Promise<unknown> {
  const { rows } = await session.query<{ value: unknown }>('SELECT value FROM entry WHERE key = $1', [key]);
  return rows[0]?.value ?? undefined;
}

/**
 * Deletes old tombstones, except those written by {@link writeNext}. If an older write arrives after its key's
 * tombstone is purged, it resurrects the deleted data.
 *
 * Early versions of `writeNext` did not mark their tombstones. If an early version wrote to your table, run this
 * statement for the affected keys before purging:
 * `UPDATE entry SET written_at = 'infinity' WHERE value IS NULL AND key = ANY($1)`
 * @param age the minimum age in milliseconds. It must exceed the longest possible write delay, including retries.
 * @returns the number of tombstones deleted.
 */
export async function purgeTombstones(session: Session, age: number): Promise<number> {
  const { rowCount } = await session.query(
    "DELETE FROM entry WHERE value IS NULL AND version > 0 AND written_at < now() - $1 * interval '1 ms'",
    [age],
  );
  return rowCount;
}

/** Serializes a value as a jsonb parameter. A missing value becomes SQL NULL, not JSON null. */
function json(value: unknown): string | null {
  return value === null || value === undefined ? null : JSON.stringify(value);
}
