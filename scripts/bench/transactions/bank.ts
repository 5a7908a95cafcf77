/** Two services, north and south, each with its own Postgres server, plus a third server for the coordinator. */
import { Redis } from 'ioredis';
import pg from 'pg';
import { ProcessRuntime } from '../../../src/servers/runtimes/processes/process-runtime.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Around, type Session, TestDatabase } from '../../../test/support/patterns/databases.ts';

const accounts = 1000;
/** Initial balance of each account, in cents. */
const initialBalance = 10_000_000;

/** A transfer from an account in the north database to one in the south database. */
export interface Transfer {
  readonly id: string;
  readonly from: number;
  readonly to: number;
  readonly cents: number;
}

export type Side = 'north' | 'south';

/**
 * The schema and initial data. The fill factor leaves room in each page for new row versions. Otherwise, updates would
 * grow the index and distort the measured commit cost.
 */
const content = `
CREATE TABLE accounts (
  id int PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0), reserved bigint NOT NULL DEFAULT 0 CHECK (reserved >= 0)
) WITH (fillfactor = 50);
INSERT INTO accounts SELECT id, ${initialBalance} FROM generate_series(1, ${accounts}) AS id`;

const options = { signal: new AbortController().signal, progress: () => {}, log: () => {} };

export class Bank {
  readonly #runtime = new ProcessRuntime();
  #nodes: Readonly<Record<Side | 'coordinator', ServerNode>> | undefined;
  #broker: Promise<ServerNode> | undefined;
  /** Callbacks that close the connections. */
  readonly #closed: (() => unknown)[] = [];
  #transfers = 0;
  #moved = 0;

  async start(): Promise<void> {
    const start = (id: string): Promise<ServerNode> => this.#runtime.start(`bench-${id}`, 'postgres', options);
    const [north, south, coordinator] = await Promise.all([start('north'), start('south'), start('coordinator')]);
    this.#nodes = { north, south, coordinator };
    for (const side of ['north', 'south'] as const) await this.database(side).query(content);
  }

  /**
   * Opens a new connection pool. The connections use a lock timeout, because Postgres cannot detect a deadlock that
   * spans two servers.
   */
  database(where: Side | 'coordinator', intercept?: Around): TestDatabase {
    if (!this.#nodes) throw new Error("The bank's servers are not running. Call start() first.");
    const database = new TestDatabase({ ...this.#nodes[where].endpoint, lock_timeout: 2000 }, intercept);
    this.#closed.push(() => database.close());
    return database;
  }

  /** Opens a new connection to the Redis message broker, starting the broker on first use. */
  async redis(): Promise<Redis> {
    this.#broker ??= this.#runtime.start('bench-broker', 'redis', options);
    const { host, port, password } = (await this.#broker).endpoint;
    const redis = new Redis({ host, port, password });
    this.#closed.push(() => redis.disconnect());
    return redis;
  }

  /** Listens on a channel using a dedicated connection, and calls `notify` for each NOTIFY. */
  async listen(where: Side, channel: string, notify: () => void): Promise<void> {
    const client = new pg.Client({ ...this.#nodes?.[where].endpoint });
    this.#closed.push(() => client.end());
    await client.connect();
    client.on('notification', notify);
    await client.query(`LISTEN ${channel}`);
  }

  /** Creates a transfer between random accounts. The caller must complete the transfer, or {@link audit} will fail. */
  nextTransfer(): Transfer {
    const any = (limit: number): number => 1 + Math.floor(Math.random() * limit);
    this.#transfers += 1;
    const cents = any(100);
    this.#moved += cents;
    return { id: `transfer-${this.#transfers}`, from: any(accounts), to: any(accounts), cents };
  }

  /** @throws Error if the balances do not match the transfers to the cent. */
  async audit(): Promise<void> {
    const sum = async (side: Side): Promise<number> => {
      const result = await this.database(side).query<{ sum: string }>(
        'SELECT sum(balance + reserved) AS sum FROM accounts',
      );
      return Number(result.rows[0]?.sum);
    };
    const [north, south] = await Promise.all([sum('north'), sum('south')]);
    const [taken, given] = [accounts * initialBalance - north, south - accounts * initialBalance];
    if (taken === this.#moved && given === this.#moved) return;
    throw new Error(
      `Expected to transfer ${this.#moved} cents, but north was debited ${taken} and south was credited ${given}.`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#closed.map((close) => close()));
    await this.#runtime.close();
  }
}

/**
 * Debits the account in the north database.
 * @throws Error if the balance is insufficient.
 */
export async function debit(session: Session, { from, cents }: Transfer): Promise<void> {
  await session.query('UPDATE accounts SET balance = balance - $2 WHERE id = $1', [from, cents]);
}

/** Credits the account in the south database. */
export async function credit(session: Session, { to, cents }: Transfer): Promise<void> {
  await session.query('UPDATE accounts SET balance = balance + $2 WHERE id = $1', [to, cents]);
}
