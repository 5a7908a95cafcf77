/** What a MariaDB says of the rows of its tables, of the branches that are prepared, and of who waits for whom. It pushes nothing. */
import type { Connection } from 'mysql2/promise';
import { closeOnError } from '../../platform/close-resource.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
import type { Observation, Observe, ObservedState } from '../core/admin.ts';
import { repeatUntilAborted } from '../core/polling.ts';
import { reconnecting } from '../core/reconnecting-observer.ts';
import { Journal } from './change-journal.ts';
import { connectMariaDb, disconnect, rowsOf, socketOf } from './connection.ts';
import { LockWaits } from './lock-waits.ts';
import { readRows } from './rows.ts';
import { preparedBranches } from './xa-branches.ts';

/** `XA RECOVER` does not say since when a branch is prepared: what is seen first is all there is. */
const askEvery = 25;

/** The named lock by which an observer's connection is known, as SQL: the server keeps no names of connections. */
export function observerLock(id: string): string {
  return `CONCAT('distributed-lab-observer-', ${id})`;
}

class MariaDbObserver implements Observation {
  readonly #client: Connection;
  readonly #prefixes: readonly string[];
  readonly #saw: (seen: ObservedState) => void;
  readonly #closed = new AbortController();
  readonly #waits: LockWaits;
  #journal: Journal | undefined;
  /** Rows that were there at the last look, and branches and waits that were told last, by key. */
  #rows: ReadonlyMap<string, ObservedState> = new Map();
  #transactions: ReadonlyMap<string, ObservedState> = new Map();
  readonly #serially = serialQueue();

  constructor(client: Connection, prefixes: readonly string[], saw: (seen: ObservedState) => void) {
    this.#client = client;
    this.#waits = new LockWaits(client);
    this.#prefixes = prefixes;
    this.#saw = saw;
  }

  async begin(): Promise<void> {
    await rowsOf(this.#client, `SELECT GET_LOCK(${observerLock('CONNECTION_ID()')}, 0)`);
    // Each question is to see what has been committed by then.
    await rowsOf(this.#client, 'SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED');
    this.#journal = await Journal.open(this.#client);
    await this.look();
    void repeatUntilAborted(this.#closed.signal, askEvery, () => this.#serially(() => this.#ask(false)));
  }

  look(): Promise<void> {
    return this.#serially(async () => {
      await this.#ask(true);
      const rows = new Map((await readRows(this.#client, this.#prefixes)).map((seen) => [seen.key, seen]));
      this.#report(...rows.values(), ...without(rows, this.#rows, 'seen'));
      this.#rows = rows;
    });
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await disconnect(this.#client);
  }

  /** Transactions are asked about first and told last: when a branch is said to have ended, its changes have been told. */
  async #ask(all: boolean): Promise<void> {
    const branches = await preparedBranches(this.#client);
    const prepared = branches.map(({ id }): ObservedState => {
      const value = JSON.stringify({ gid: id });
      return { key: `prepared/${id}`, value, left: null, whose: null, cause: 'prepared' };
    });
    const waits = await this.#waits.read(branches, all);
    const now = new Map([...prepared, ...waits].map((seen) => [seen.key, seen]));
    const changes = (await this.#journal?.read()) ?? { seen: [], held: false };
    // The server does not say what became of a branch: its changes do, which were made before and are seen only now.
    const gone = without(now, this.#transactions, changes.held ? 'committed' : 'aborted');
    const there = [...now.values()].filter(({ key, value }) => all || this.#transactions.get(key)?.value !== value);
    this.#transactions = now;
    this.#report(...changes.seen, ...gone, ...there);
  }

  #report(...seen: readonly ObservedState[]): void {
    for (const one of seen) if (this.#prefixes.some((prefix) => one.key.startsWith(prefix))) this.#saw(one);
  }
}

/** What was there before and is not now. */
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
 * Rows by their table and primary key ('account/ann'), as JSON, at a look. Where the lab keeps a journal (`distributed_lab_journal`,
 * written by triggers) each change of them is told as well, with who made it. Prepared branches are told under 'prepared/<id>',
 * sessions that wait for a row under 'waiting/<client>'. It is asked every 25 ms.
 */
export const observeMariaDb: Observe = reconnecting(async (endpoint, prefixes, saw, onBroken) => {
  const client = await connectMariaDb(endpoint);
  socketOf(client).once('close', onBroken);
  const observer = new MariaDbObserver(client, prefixes, saw);
  await closeOnError(observer.begin(), () => observer.close());
  return observer;
});
