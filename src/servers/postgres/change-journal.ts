/** Reads the journal in which a lab's triggers record every change to the lab's tables. */
import type { Client } from 'pg';
import type { ObservedState } from '../core/admin.ts';

interface Entry {
  readonly snapshot: string;
  readonly key: string | null;
  readonly value: string | null;
  readonly cause: string;
  readonly transaction: string;
  readonly by: string;
  /** Nanoseconds since the change was made. */
  readonly age: string;
}

/**
 * Reads the entries committed to `distributed_lab.journal` since the previous read.
 * An entry gets its sequence number when the change is made, but becomes visible only on commit. A prepared transaction
 * can commit much later, so sequence numbers cannot identify new entries. Instead, an entry is new if it was not
 * visible in the previous snapshot.
 * Changes are grouped by transaction. Row locks are held until commit, so a transaction that waited for a row always
 * sorts after the transaction that blocked it. Changes to the same row therefore stay in order.
 * Source: https://www.postgresql.org/docs/current/functions-info.html#FUNCTIONS-PG-SNAPSHOT
 */
export class Journal {
  readonly #client: Client;
  #snapshot: string;

  private constructor(client: Client, snapshot: string) {
    this.#client = client;
    this.#snapshot = snapshot;
  }

  /** Opens the journal, skipping existing entries. Returns undefined if the lab has no journal. */
  static async open(client: Client): Promise<Journal | undefined> {
    const { rows } = await client.query<{ snapshot: string; there: boolean }>(
      `SELECT pg_current_snapshot()::text AS snapshot, to_regclass('distributed_lab.journal') IS NOT NULL AS there`,
    );
    return rows[0]?.there ? new Journal(client, rows[0].snapshot) : undefined;
  }

  /** Returns whether any transaction ended between the previous read and the given snapshot. */
  isBehind(snapshot: string): boolean {
    return snapshot !== this.#snapshot;
  }

  /**
   * Returns the changes committed since the previous read. If the caller's transaction has a fixed snapshot, this
   * method returns only the changes that are visible in that snapshot.
   */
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
