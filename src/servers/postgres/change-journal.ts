/** The journal in which a lab's triggers write down each change of its tables. */
import type { Client } from 'pg';
import type { ObservedState } from '../core/admin.ts';

interface Entry {
  readonly snapshot: string;
  readonly key: string | null;
  readonly value: string | null;
  readonly cause: string;
  readonly transaction: string;
  readonly by: string;
  /** ns */
  readonly age: string;
}

/**
 * Reads what has been committed to the table `distributed_lab.journal` since the last time. An entry is numbered when its
 * change is made and seen when that is committed, which for a prepared transaction is much later; so what is new is told
 * by snapshots and not by numbers: whatever the last one did not see. Changes come by transaction, and those of one row
 * in their order: its lock is kept until the commit, and so no transaction comes before another that it has waited for.
 * Source: https://www.postgresql.org/docs/current/functions-info.html#FUNCTIONS-PG-SNAPSHOT
 */
export class Journal {
  readonly #client: Client;
  #snapshot: string;

  private constructor(client: Client, snapshot: string) {
    this.#client = client;
    this.#snapshot = snapshot;
  }

  /** The journal from now on; undefined: the lab keeps none. */
  static async open(client: Client): Promise<Journal | undefined> {
    const { rows } = await client.query<{ snapshot: string; there: boolean }>(
      `SELECT pg_current_snapshot()::text AS snapshot, to_regclass('distributed_lab.journal') IS NOT NULL AS there`,
    );
    return rows[0]?.there ? new Journal(client, rows[0].snapshot) : undefined;
  }

  /** What has been committed since the last time, and is in the snapshot of the caller's transaction, if that has one. */
  async read(): Promise<ObservedState[]> {
    const { rows } = await this.#client.query<Entry>({
      name: 'journal',
      text: `SELECT pg_current_snapshot()::text AS snapshot, j.* FROM (SELECT) always LEFT JOIN (
         SELECT key, after::text AS value, cause, xid::text AS transaction, made_by AS by,
           round(1e9 * extract(epoch FROM clock_timestamp() - made)) AS age,
           max(seq) OVER (PARTITION BY xid) AS last, seq
         FROM distributed_lab.journal
         WHERE xid >= pg_snapshot_xmin($1::pg_snapshot) AND NOT pg_visible_in_snapshot(xid, $1::pg_snapshot)
       ) j ON true ORDER BY last, seq`,
      values: [this.#snapshot],
    });
    this.#snapshot = rows[0]?.snapshot ?? this.#snapshot;
    return rows.flatMap(({ key, value, cause, transaction, by, age }) =>
      key === null ? [] : { key, value, left: null, whose: null, by, cause, transaction, age: Number(age) },
    );
  }
}
