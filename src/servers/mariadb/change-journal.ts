/** The journal in which a lab's triggers write down each change of its tables. */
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

/** What has been committed since the last time. */
export interface Changes {
  readonly seen: readonly ObservedState[];
  /** Some of it was made before the last time already, and kept back until now. */
  readonly held: boolean;
}

export class Journal {
  readonly #client: Connection;
  /** An entry is numbered when its change is made, and seen when that is committed, which may be much later. */
  readonly #read = new Set<number>();
  #last = performance.now();

  private constructor(client: Connection) {
    this.#client = client;
  }

  /** The journal from now on; undefined: the lab keeps none. */
  static async open(client: Connection): Promise<Journal | undefined> {
    const there = await rowsOf(client, `SHOW TABLES LIKE 'distributed\\_lab\\_journal'`);
    if (there.length === 0) return undefined;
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
