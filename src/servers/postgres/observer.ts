/** Observes table rows, prepared transactions and lock waits in Postgres. */
import type { Notification, PoolClient } from 'pg';
import { closeOnError } from '../../common/platform/close-resource.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { Observation, Observe, ObservedState } from '../core/admin.ts';
import { repeatUntilAborted } from '../core/polling.ts';
import { reconnecting } from '../core/reconnecting-observer.ts';
import { Journal } from './change-journal.ts';
import { ConnectionPools } from './connection.ts';
import { readRows, tablesOf } from './rows.ts';
import { ownerPrefix, readOwners } from './table-owners.ts';
import { preparedPrefix, Transactions, waitingPrefix } from './transactions.ts';

/** The NOTIFY channel on which a lab's triggers publish changes. */
const channel = 'distributed_lab';
/** Polling interval for state that Postgres does not push. */
const pollIntervalMs = 100;

/**
 * A cheap query that shows whether the expensive ones are needed. Every commit of a write changes the snapshot. Locks
 * and prepared transactions are checked only if the parameter is true.
 */
const activityQuery = `SELECT pg_current_snapshot()::text AS snapshot,
  $1 AND (EXISTS (SELECT FROM pg_prepared_xacts) OR EXISTS (SELECT FROM pg_locks WHERE NOT granted)) AS pending`;

const connections = new ConnectionPools();

class PostgresObserver implements Observation {
  readonly #client: PoolClient;
  readonly #prefixes: readonly string[];
  readonly #onState: (seen: ObservedState) => void;
  /** Undefined unless the prefixes select prepared transactions or lock waits. */
  readonly #transactions: Transactions | undefined;
  readonly #reportsOwners: boolean;
  #journal: Journal | undefined;
  /** The rows from the last read of the tables, and a snapshot taken just before that read. */
  #lastRead: { readonly snapshot: string; readonly rows: readonly ObservedState[] } | undefined;
  readonly #queue = serialQueue();
  readonly #closed = new AbortController();
  #closing: Promise<void> | undefined;
  readonly #notified = ({ payload }: Notification): void => {
    // A notification can arrive together with an older snapshot. The cached rows must not be reported after it.
    if (this.#lastRead) this.#lastRead = { ...this.#lastRead, snapshot: '' };
    this.#report(parseNotification(payload));
  };
  readonly #ended: () => void;

  constructor(
    client: PoolClient,
    prefixes: readonly string[],
    onState: (seen: ObservedState) => void,
    onBroken: () => void,
  ) {
    this.#ended = onBroken;
    this.#client = client;
    this.#prefixes = prefixes;
    this.#onState = onState;
    const reportsTransactions = prefixes.some((prefix) =>
      [preparedPrefix, waitingPrefix].some((one) => prefix.startsWith(one)),
    );
    this.#reportsOwners = prefixes.some((prefix) => prefix.startsWith(ownerPrefix));
    this.#transactions = reportsTransactions ? new Transactions(client) : undefined;
    client.on('notification', this.#notified).on('end', this.#ended);
  }

  async begin(): Promise<void> {
    // By default, Postgres replans a named statement for each of its first five executions.
    await this.#client.query(`SET plan_cache_mode = force_generic_plan; LISTEN ${channel}`);
    this.#journal = await Journal.open(this.#client);
    await this.refresh();
    if (this.#journal || this.#transactions)
      void repeatUntilAborted(this.#closed.signal, pollIntervalMs, () => this.#serially(() => this.#poll()));
  }

  refresh(): Promise<void> {
    return this.#serially(async () => {
      const { snapshot, transactions } = await this.#readActivity(true);
      if (snapshot === this.#lastRead?.snapshot) this.#report(...this.#lastRead.rows);
      else this.#lastRead = { snapshot, rows: await this.#reportTables() };
      this.#report(...transactions);
    });
  }

  /** Reports new journal entries, current rows and deleted rows. Returns the current rows. */
  async #reportTables(): Promise<ObservedState[]> {
    // This round trip also delivers pending notifications, so the row snapshot is reported after the changes that
    // produced it.
    const tables = await tablesOf(this.#client, this.#prefixes);
    await this.#client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
    try {
      this.#report(...((await this.#journal?.read()) ?? []));
      const rows = await readRows(this.#client, tables, this.#journal !== undefined);
      if (this.#reportsOwners) rows.push(...(await readOwners(this.#client)));
      const now = new Set(rows.map(({ key }) => key));
      const gone = this.#lastRead?.rows.filter(({ key }) => !now.has(key)) ?? [];
      this.#report(...rows, ...gone.map(({ key }) => ({ key, value: null, left: null, cause: 'seen' })));
      return rows;
    } finally {
      await this.#client.query('COMMIT');
    }
  }

  /** Returns the result of {@link Transactions.read}, and a snapshot that is at least as recent. */
  async #readActivity(all: boolean): Promise<{ snapshot: string; transactions: ObservedState[] }> {
    const source = this.#transactions;
    if (!source?.hasPending) {
      const { snapshot, pending } = await this.#probe(source !== undefined);
      if (!pending) return { snapshot, transactions: [] };
    }
    const transactions = (await source?.read(all)) ?? [];
    return { snapshot: (await this.#probe(false)).snapshot, transactions };
  }

  async #probe(checksLocks: boolean): Promise<{ snapshot: string; pending: boolean }> {
    const { rows } = await this.#client.query({ name: 'activity', text: activityQuery, values: [checksLocks] });
    return rows[0];
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  #close(): Promise<void> {
    this.#closed.abort();
    const client = this.#client.off('notification', this.#notified).off('end', this.#ended);
    const cleanup = this.#queue(() => client.query(`UNLISTEN ${channel}`));
    return connections.release(client, cleanup);
  }

  /**
   * Polls the server. Transactions are read before the journal but reported after it. This order ensures that a
   * transaction's row changes are reported before its commit.
   */
  async #poll(): Promise<void> {
    const { snapshot, transactions } = await this.#readActivity(false);
    const changes = this.#journal?.isBehind(snapshot) ? await this.#journal.read() : [];
    this.#report(...changes, ...transactions);
  }

  #report(...seen: readonly (ObservedState | undefined)[]): void {
    if (this.#closing) return;
    for (const one of seen) {
      if (one && this.#prefixes.some((prefix) => one.key.startsWith(prefix))) this.#onState(one);
    }
  }

  /**
   * Runs tasks one at a time. `refresh` opens a transaction on the shared connection, so a concurrent poll would read
   * stale data from that transaction's snapshot.
   */
  #serially(task: () => Promise<void>): Promise<void> {
    if (this.#closing) return Promise.reject(new Error('The observation is closed.'));
    return this.#queue(task);
  }
}

/**
 * Observes the tables whose names start with one of the prefixes. Postgres does not push row changes, so rows are read
 * at startup and on each call to `refresh`. In each report, `key` identifies the table and row ('accounts/alice'), and
 * `cause` is 'seen'. `value` is the row as JSON, or null if the row has been deleted since the previous read. At most
 * 1,000 rows are read per table, and tables without a primary key are skipped.
 *
 * To observe every change, a lab must define triggers in its setup SQL. The triggers can work in either of two ways:
 * - Notify the `distributed_lab` channel with a JSON payload that contains `key`, `value` and `cause` ('insert',
 *   'update' or 'delete'). Postgres delivers notifications immediately and in commit order. Notifications for earlier
 *   commits are always reported before the rows that `refresh` reads. However, a transaction that sends a notification
 *   cannot be prepared.
 * - Insert a row into `distributed_lab.journal`, which is polled every 100 ms. See {@link Journal}.
 *
 * If the prefixes include 'owner/', `refresh` also reports table owners. For example, the key 'owner/accounts' might have
 * the value 'bank'.
 *
 * If the prefixes include 'prepared/' or 'waiting/', transactions are also polled every 100 ms.
 * See {@link Transactions}.
 * Source: https://www.postgresql.org/docs/current/sql-notify.html
 */
export const observePostgres: Observe = reconnecting(async (endpoint, prefixes, onState, onBroken) => {
  const client = await connections.take(endpoint);
  const observer = new PostgresObserver(client, prefixes, onState, onBroken);
  await closeOnError(observer.begin(), () => observer.close());
  return observer;
});

/**
 * Parses a notification from a lab's trigger. Returns undefined for other payloads, since any client can notify the
 * channel.
 */
function parseNotification(payload: string | undefined): ObservedState | undefined {
  try {
    const { key, value, cause } = JSON.parse(payload ?? '') as Record<string, unknown>;
    if (typeof key !== 'string' || typeof cause !== 'string' || cause === 'seen') return undefined;
    if (value !== null && typeof value !== 'string') return undefined;
    return { key, value, left: null, cause };
  } catch {
    return undefined;
  }
}
