/** Polls MariaDB for table rows, prepared branches and lock waits. The server has no change notifications. */
import type { Connection } from 'mysql2/promise';
import { closeOnError } from '../../common/platform/close-resource.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { Observation, Observe, ObservedState } from '../core/admin.ts';
import { repeatUntilAborted } from '../core/polling.ts';
import { reconnecting } from '../core/reconnecting-observer.ts';
import { Journal } from './change-journal.ts';
import { connectMariaDb, disconnect, rowsOf, socketOf } from './connection.ts';
import { LockWaits } from './lock-waits.ts';
import { readRows } from './rows.ts';
import { preparedBranches } from './xa-branches.ts';

/** `XA RECOVER` does not report when a branch was prepared, so that time is only as precise as the polling interval. */
const pollIntervalMs = 25;

/**
 * Returns a SQL expression for the named lock that identifies an observer's connection. MariaDB has no connection
 * names.
 */
export function observerLock(id: string): string {
  return `CONCAT('distributed-lab-observer-', ${id})`;
}

class MariaDbObserver implements Observation {
  readonly #client: Connection;
  readonly #prefixes: readonly string[];
  readonly #onState: (seen: ObservedState) => void;
  readonly #closed = new AbortController();
  readonly #waits: LockWaits;
  #journal: Journal | undefined;
  /**
   * `#rows` contains the rows from the last call to `refresh`. `#transactions` contains the most recently reported XA
   * branches and lock waits.
   */
  #rows: ReadonlyMap<string, ObservedState> = new Map();
  #transactions: ReadonlyMap<string, ObservedState> = new Map();
  readonly #serially = serialQueue();

  constructor(client: Connection, prefixes: readonly string[], onState: (seen: ObservedState) => void) {
    this.#client = client;
    this.#waits = new LockWaits(client);
    this.#prefixes = prefixes;
    this.#onState = onState;
  }

  async begin(): Promise<void> {
    await rowsOf(this.#client, `SELECT GET_LOCK(${observerLock('CONNECTION_ID()')}, 0)`);
    // Each query must see the latest committed data.
    await rowsOf(this.#client, 'SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED');
    this.#journal = await Journal.open(this.#client);
    await this.refresh();
    void repeatUntilAborted(this.#closed.signal, pollIntervalMs, () => this.#serially(() => this.#poll(false)));
  }

  refresh(): Promise<void> {
    return this.#serially(async () => {
      await this.#poll(true);
      const rows = new Map((await readRows(this.#client, this.#prefixes)).map((seen) => [seen.key, seen]));
      this.#report(...rows.values(), ...without(rows, this.#rows, 'seen'));
      this.#rows = rows;
    });
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await disconnect(this.#client);
  }

  /**
   * Polls the server. Transactions are read before the journal but reported after it. This order ensures that an XA
   * branch's row changes are reported before its outcome.
   */
  async #poll(all: boolean): Promise<void> {
    const branches = await preparedBranches(this.#client);
    const prepared = branches.map(({ id }): ObservedState => {
      const value = JSON.stringify({ gid: id });
      return { key: `prepared/${id}`, value, left: null, whose: null, cause: 'prepared' };
    });
    const waits = await this.#waits.read(branches, all);
    const now = new Map([...prepared, ...waits].map((seen) => [seen.key, seen]));
    const changes = (await this.#journal?.read()) ?? { seen: [], held: false };
    // The server does not report whether a branch committed or rolled back. Assume that the branch committed if this
    // poll found changes that were still uncommitted during the previous poll.
    const gone = without(now, this.#transactions, changes.held ? 'committed' : 'aborted');
    const present = [...now.values()].filter(({ key, value }) => all || this.#transactions.get(key)?.value !== value);
    this.#transactions = now;
    this.#report(...changes.seen, ...gone, ...present);
  }

  #report(...seen: readonly ObservedState[]): void {
    for (const one of seen) if (this.#prefixes.some((prefix) => one.key.startsWith(prefix))) this.#onState(one);
  }
}

/** Returns removal events for the keys that are in `before` but not in `now`. */
function without(
  now: ReadonlyMap<string, ObservedState>,
  before: ReadonlyMap<string, ObservedState>,
  cause: string,
): ObservedState[] {
  const gone = [...before.values()].filter(({ key }) => !now.has(key));
  return gone.map(({ key }) => {
    return { key, value: null, left: null, cause: key.startsWith('waiting/') ? 'over' : cause };
  });
}

/**
 * Observes MariaDB by polling every 25 ms. Each call to `refresh` reports rows as JSON, keyed by table and primary key
 * ('account/ann'). If the lab has a journal (`distributed_lab_journal`, written by triggers), every row change is also
 * reported, along with the client that made it.
 * Prepared branches are reported under 'prepared/<id>', and sessions waiting for a row lock under 'waiting/<client>'.
 */
export const observeMariaDb: Observe = reconnecting(async (endpoint, prefixes, onState, onBroken) => {
  const client = await connectMariaDb(endpoint);
  socketOf(client).once('close', onBroken);
  const observer = new MariaDbObserver(client, prefixes, onState);
  await closeOnError(observer.begin(), () => observer.close());
  return observer;
});
