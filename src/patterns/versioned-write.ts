/**
 * Writes that carry a version: the sender counts the changes of each key, 1, 2, 3…, and the store takes a write only if it
 * is newer than what it has. So it does not matter in which order, how often and by which instance writes arrive. A delete
 * leaves a tombstone, a row without a value that keeps the version: without it a late insert would find nothing that is
 * newer, and bring back what is gone.
 *
 * Sources: last writer wins, Martin Kleppmann, "Designing Data-Intensive Applications", chapter 5; tombstones,
 * https://cassandra.apache.org/doc/latest/cassandra/managing/operating/compaction/tombstones.html
 *
 * Guarantees: once all writes of a key have arrived, the key has the value of the highest version. Works behind PgBouncer
 * in transaction mode.
 *
 * Requirements: one owner assigns the versions of each key. Two senders that count separately produce duplicate versions,
 * and clocks can go backwards.
 *
 * Limits: `writeNewer` skips late writes, which suits writes that carry the whole value. Relative changes need `writeNext`,
 * where a missing version blocks its key.
 */

/** One session at a Postgres: one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

export interface Database extends Session {
  /** BEGIN, `work`, COMMIT; ROLLBACK when it throws. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** What a key has become. */
export interface Write {
  readonly key: string;
  /** 1 is the key's first. */
  readonly version: number;
  /** What JSON can carry; null: it is deleted. */
  readonly value: unknown;
}

/**
 * A row without a value is a tombstone, or a key that nothing was written to yet. That of a key which is changed in sequence
 * is from the year 'infinity': the next change has to find the version, however late it comes.
 */
export const entryTable = `
CREATE TABLE entry (
  key text PRIMARY KEY,
  version bigint NOT NULL DEFAULT 0,
  value jsonb,
  written_at timestamptz NOT NULL DEFAULT now()
);`;

// One statement: who looked first and wrote then would let another in between.
const newer = `
INSERT INTO entry AS e (key, version, value) VALUES ($1, $2, $3)
ON CONFLICT (key) DO UPDATE SET version = EXCLUDED.version, value = EXCLUDED.value, written_at = now()
WHERE e.version < EXCLUDED.version`;

/**
 * Writes what a key has become, or deletes it, unless a newer version is known.
 * @returns false when this version or a newer one was known: there is nothing left to do
 */
export async function writeNewer(session: Session, { key, version, value }: Write): Promise<boolean> {
  const { rowCount } = await session.query(newer, [key, version, json(value)]);
  return rowCount === 1;
}

/**
 * Changes a key if it is this version's turn, in a transaction of its own.
 * @param change computes the new value from the old one, and may be async; null means no value
 * @returns 'known' when it was done before; 'early' when an earlier version is still to come: to be tried again after it
 */
export function writeNext(
  database: Database,
  { key, version }: Pick<Write, 'key' | 'version'>,
  change: (value: unknown) => unknown,
): Promise<'written' | 'known' | 'early'> {
  return database.transaction(async (session) => {
    // So that there is a row to lock, also for the first.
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

/** What a key is by now; undefined: there is no such thing, or not any more. */
export async function readEntry(session: Session, key: string): Promise<unknown> {
  const { rows } = await session.query<{ value: unknown }>('SELECT value FROM entry WHERE key = $1', [key]);
  return rows[0]?.value ?? undefined;
}

/**
 * Takes tombstones away, but not those of {@link writeNext}. A write that is older than one, and arrives after that, brings
 * back what was deleted.
 *
 * Early versions of `writeNext` did not mark their tombstones. Before purging such a table, run this for the keys they wrote:
 * `UPDATE entry SET written_at = 'infinity' WHERE value IS NULL AND key = ANY($1)`
 * @param age of the youngest that may go, ms: longer than any write can be under way, retries included
 * @returns how many have gone
 */
export async function purgeTombstones(session: Session, age: number): Promise<number> {
  const { rowCount } = await session.query(
    "DELETE FROM entry WHERE value IS NULL AND version > 0 AND written_at < now() - $1 * interval '1 ms'",
    [age],
  );
  return rowCount;
}

/** As a parameter of type jsonb; no value at all is not JSON's null. */
function json(value: unknown): string | null {
  return value === null || value === undefined ? null : JSON.stringify(value);
}
