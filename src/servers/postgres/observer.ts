/** What a Postgres says of the rows of its tables, of its prepared transactions, and of who waits for whom. */
import type { Notification, PoolClient } from 'pg';
import { closeOnError } from '../../platform/close-resource.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
import type { Observation, Observe, ObservedState } from '../core/admin.ts';
import { repeatUntilAborted } from '../core/polling.ts';
import { reconnecting } from '../core/reconnecting-observer.ts';
import { Journal } from './change-journal.ts';
import { ConnectionPools } from './connection.ts';
import { readRows, tablesOf } from './rows.ts';
import { ownerPrefix, readOwners } from './table-owners.ts';
import { preparedPrefix, Transactions, waitingPrefix } from './transactions.ts';

/** Where a lab's triggers tell of changes. */
const channel = 'distributed_lab';
/** What Postgres does not push is asked for so often, ms. */
const askEvery = 100;

const connections = new ConnectionPools();

class PostgresObserver implements Observation {
  readonly #client: PoolClient;
  readonly #prefixes: readonly string[];
  readonly #saw: (seen: ObservedState) => void;
  /** undefined: nobody has asked about transactions. */
  readonly #transactions: Transactions | undefined;
  readonly #reportsOwners: boolean;
  #journal: Journal | undefined;
  #there = new Set<string>();
  readonly #queue = serialQueue();
  readonly #closed = new AbortController();
  #closing: Promise<void> | undefined;
  readonly #notified = ({ payload }: Notification): void => this.#report(toldBy(payload));
  readonly #ended: () => void;

  constructor(
    client: PoolClient,
    prefixes: readonly string[],
    saw: (seen: ObservedState) => void,
    onBroken: () => void,
  ) {
    this.#ended = onBroken;
    this.#client = client;
    this.#prefixes = prefixes;
    this.#saw = saw;
    const asks = prefixes.some((prefix) => [preparedPrefix, waitingPrefix].some((one) => prefix.startsWith(one)));
    this.#reportsOwners = prefixes.some((prefix) => prefix.startsWith(ownerPrefix));
    this.#transactions = asks ? new Transactions(client) : undefined;
    client.on('notification', this.#notified).on('end', this.#ended);
  }

  async begin(): Promise<void> {
    // Or Postgres plans a named statement anew for its first five executions.
    await this.#client.query(`SET plan_cache_mode = force_generic_plan; LISTEN ${channel}`);
    this.#journal = await Journal.open(this.#client);
    await this.look();
    if (this.#journal || this.#transactions)
      void repeatUntilAborted(this.#closed.signal, askEvery, () => this.#serially(() => this.#ask()));
  }

  look(): Promise<void> {
    return this.#serially(async () => {
      const transactions = await this.#transactions?.read(true);
      // Brings also what was notified before, and rows of one moment come after the changes that led to them.
      const tables = await tablesOf(this.#client, this.#prefixes);
      await this.#client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
      try {
        this.#report(...((await this.#journal?.read()) ?? []));
        const rows = await readRows(this.#client, tables, this.#journal !== undefined);
        if (this.#reportsOwners) rows.push(...(await readOwners(this.#client)));
        const now = new Set(rows.map(({ key }) => key));
        const gone = [...this.#there].filter((key) => !now.has(key));
        this.#report(...rows, ...gone.map((key) => ({ key, value: null, left: null, cause: 'seen' })));
        this.#there = now;
      } finally {
        await this.#client.query('COMMIT');
      }
      this.#report(...(transactions ?? []));
    });
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  #close(): Promise<void> {
    this.#closed.abort();
    const client = this.#client.off('notification', this.#notified).off('end', this.#ended);
    const tidy = this.#queue(() => client.query(`UNLISTEN ${channel}`));
    return connections.release(client, tidy);
  }

  /** Asked first and told last: when a transaction is said to be committed, its changes have been told. */
  async #ask(): Promise<void> {
    const transactions = await this.#transactions?.read(false);
    this.#report(...((await this.#journal?.read()) ?? []), ...(transactions ?? []));
  }

  #report(...seen: readonly (ObservedState | undefined)[]): void {
    if (this.#closing) return;
    for (const one of seen) {
      if (one && this.#prefixes.some((prefix) => one.key.startsWith(prefix))) this.#saw(one);
    }
  }

  /** One thing at a time: a question within the transaction of a look would be answered with that one's moment. */
  #serially(task: () => Promise<void>): Promise<void> {
    if (this.#closing) return Promise.reject(new Error('The observation is closed.'));
    return this.#queue(task);
  }
}

/**
 * Rows of tables whose name begins with one of the prefixes, when asked by `look` and once at the start: Postgres does
 * not push what changes. `key` is the table and the primary key ('accounts/alice'), `value` the row as JSON, null when it
 * is gone since the last look; `cause` is 'seen'. At most 1,000 rows of a table; a table without a primary key is not observed.
 *
 * A lab that needs each change has triggers in its content that tell of it, in one of two ways:
 * - a notification on the channel `distributed_lab` whose payload is JSON with `key`, `value` and `cause` ('insert',
 *   'update', 'delete'). Postgres delivers them at once, in the order of the commits, and a look comes after all that was
 *   committed before it. A transaction that notifies cannot be prepared, though;
 * - a row in the table `distributed_lab.journal`, which is asked for every 100 ms: {@link Journal}.
 *
 * With the prefix 'owner/' a look tells also whose each table is ('owner/accounts', 'bank').
 *
 * With the prefix 'prepared/' or 'waiting/' it tells of transactions, asked for as often: {@link Transactions}.
 * Source: https://www.postgresql.org/docs/current/sql-notify.html
 */
export const observePostgres: Observe = reconnecting(async (endpoint, prefixes, saw, onBroken) => {
  const client = await connections.take(endpoint);
  const observer = new PostgresObserver(client, prefixes, saw, onBroken);
  await closeOnError(observer.begin(), () => observer.close());
  return observer;
});

/** A trigger's word; undefined: it is no trigger's of a lab, for everybody may notify. */
function toldBy(payload: string | undefined): ObservedState | undefined {
  try {
    const { key, value, cause } = JSON.parse(payload ?? '') as Record<string, unknown>;
    if (typeof key !== 'string' || typeof cause !== 'string' || cause === 'seen') return undefined;
    if (value !== null && typeof value !== 'string') return undefined;
    return { key, value, left: null, cause };
  } catch {
    return undefined;
  }
}
