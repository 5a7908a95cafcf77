/** Reads the journal in which a lab's triggers record every change to the lab's tables. */
import type { Connection } from 'mysql2/promise';
import type { ObservedState } from '../core/admin.ts';
import { rowsOf } from './connection.ts';

interface Entry {
  readonly seq: number;
  readonly age: number;
  readonly by: string | null;
  readonly changed: string;
  readonly cause: string;
  readonly value: string | null;
}

/** The changes committed since the previous read. */
export interface Changes {
  readonly seen: readonly ObservedState[];
  /** True if any of these changes had been written but not yet committed when the journal was last read. */
  readonly held: boolean;
}

export class Journal {
  readonly #client: Connection;
  /**
   * The sequence numbers of the entries that have been read. Entries can appear out of order, because they are numbered
   * when written but become visible only when committed.
   */
  readonly #read = new Set<number>();
  #last = performance.now();

  private constructor(client: Connection) {
    this.#client = client;
  }

  /** Opens the change journal and skips its existing entries. Returns undefined if the lab has no journal. */
  static async open(client: Connection): Promise<Journal | undefined> {
    const tables = await rowsOf(client, `SHOW TABLES LIKE 'distributed\\_lab\\_journal'`);
    if (tables.length === 0) return undefined;
    const journal = new Journal(client);
    await journal.read();
    return journal;
  }

  async read(): Promise<Changes> {
    const before = this.#last;
    this.#last = performance.now();
    const entries = await rowsOf<Entry>(
      this.#client,
      `SELECT seq, TIMESTAMPDIFF(MICROSECOND, made, SYSDATE(6)) AS age, made_by AS \`by\`, changed, cause, after_it AS value
       FROM distributed_lab_journal ORDER BY seq`,
    );
    const fresh = entries.filter(({ seq }) => !this.#read.has(seq));
    for (const { seq } of fresh) this.#read.add(seq);
    const since = performance.now() - before;
    return {
      seen: fresh.map(({ age, by, changed, cause, value }) => ({
        ...{ key: changed, value, left: null, whose: null, cause, age: age * 1000 },
        ...(by === null ? {} : { by }),
      })),
      held: fresh.some(({ age }) => age / 1000 > since),
    };
  }
}
