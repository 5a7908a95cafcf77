/** Who waits for whom in a MariaDB. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Connection } from 'mysql2/promise';
import type { ObservedState } from '../core/admin.ts';
import { rowsOf } from './connection.ts';
import type { Branch } from './xa-branches.ts';

export interface LockWait {
  readonly pid: number;
  readonly table: string;
  /** Of the row, as the lock names it: "'ann'". */
  readonly row: string | null;
  readonly type: 'RECORD' | 'TABLE';
  /** 0 for a prepared branch whose session has ended. */
  readonly blocker: number;
  readonly blockingTransaction: string;
}

interface Running {
  readonly pid: number;
  readonly statement: string;
  /** ms */
  readonly since: number;
}

/**
 * All transactions that have not written yet have the ID 0, so the ID alone does not identify them.
 * Source: https://mariadb.com/kb/en/information-schema-innodb_lock_waits-table/
 */
export const waitsQuery = `
SELECT DISTINCT r.trx_mysql_thread_id AS pid, l.lock_table AS \`table\`, l.lock_data AS \`row\`, b.trx_mysql_thread_id AS blocker,
  l.lock_type AS type, CAST(b.trx_id AS CHAR) AS blockingTransaction
FROM information_schema.innodb_lock_waits w
JOIN information_schema.innodb_trx r ON r.trx_id = w.requesting_trx_id AND r.trx_requested_lock_id = w.requested_lock_id
JOIN information_schema.innodb_trx b ON b.trx_id = w.blocking_trx_id AND b.trx_lock_structs > 0
  AND b.trx_mysql_thread_id <> r.trx_mysql_thread_id
JOIN information_schema.innodb_locks l ON l.lock_id = w.requested_lock_id
ORDER BY pid`;

/** InnoDB answers anew about waits only when nobody has asked for so long, ms. */
export const innoDbCacheMs = 105;

/** Removes the database and the quotes from InnoDB's name for a table. */
export function tableName(qualified: string): string {
  return qualified.slice(qualified.lastIndexOf('.') + 1).replaceAll('`', '');
}

const runningQuery = `
SELECT id AS pid, LEFT(info, 200) AS statement, time_ms AS since FROM information_schema.processlist
WHERE command = 'Query' AND id <> CONNECTION_ID()`;

/** Clients say who they are in a comment before each statement: the server knows no names of connections. */
const signed = /^\/\* (\S+) \*\/ ?/;

export class LockWaits {
  readonly #client: Connection;
  #waiting: readonly LockWait[] = [];
  #asked = Number.NEGATIVE_INFINITY;

  constructor(client: Connection) {
    this.#client = client;
  }

  /**
   * Sessions that wait for a row, under 'waiting/<client>'. The server does not say which branch a lock belongs to; it is told
   * where only one is prepared.
   * @param now whoever has begun to wait is to be told, too, and not only from the next time on
   */
  async read(branches: readonly Branch[], now: boolean): Promise<ObservedState[]> {
    const running = await rowsOf<Running>(this.#client, runningQuery);
    if (running.length === 0) return [];
    const left = this.#asked + innoDbCacheMs - performance.now();
    if (left > 0 && now) await delay(left);
    if (left <= 0 || now) {
      this.#waiting = await rowsOf<LockWait>(this.#client, waitsQuery);
      this.#asked = performance.now();
    }
    const [only, another] = branches;
    // Whose statement is over does not wait, whatever InnoDB still says.
    const waits = this.#waiting.flatMap((wait) => {
      const own = running.find(({ pid }) => pid === wait.pid);
      return own ? [{ ...wait, ...own }] : [];
    });
    const byClient = Map.groupBy(waits, ({ statement, pid }) => signed.exec(statement)?.[1] ?? String(pid));
    return Array.from(byClient, ([name, own]): ObservedState => {
      const value = own.map(({ pid, statement, table, row, blocker }) => ({
        pid,
        for: [tableName(table), row?.replaceAll("'", '')].filter(Boolean).join('/'),
        blockedBy: [only && !another ? { prepared: only.id } : { pid: blocker, name: '' }],
        statement: statement.replace(signed, ''),
      }));
      const age = Math.max(...own.map(({ since }) => since)) * 1e6;
      return {
        key: `waiting/${name}`,
        value: JSON.stringify(value),
        left: null,
        whose: name,
        cause: 'waiting',
        age,
      };
    });
  }
}
