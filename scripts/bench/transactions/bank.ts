/** Two services with a Postgres each, north and south, and a third for whoever coordinates them. */
import { Redis } from 'ioredis';
import pg from 'pg';
import { ProcessRuntime } from '../../../src/runtimes/processes/process-runtime.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { type Session, TestDatabase } from '../../../test/support/databases.ts';

const accounts = 1000;
/** On each account at the start, cents. */
const wealth = 10_000_000;

/** A transfer from an account in the north database to one in the south database. */
export interface Transfer {
  readonly id: string;
  readonly from: number;
  readonly to: number;
  readonly cents: number;
}

export type Side = 'north' | 'south';

/** Room in each page for the next version of a row, so that no index grows: it is commits that are measured. */
const content = `
CREATE TABLE accounts (
  id int PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0), reserved bigint NOT NULL DEFAULT 0 CHECK (reserved >= 0)
) WITH (fillfactor = 50);
INSERT INTO accounts SELECT id, ${wealth} FROM generate_series(1, ${accounts}) AS id`;

const options = { signal: new AbortController().signal, progress: () => {}, log: () => {} };

export class Bank {
  readonly #runtime = new ProcessRuntime();
  readonly #opened: TestDatabase[] = [];
  #nodes: Readonly<Record<Side | 'coordinator', ServerNode>> | undefined;
  #beside: Readonly<Record<Side, TestDatabase>> | undefined;
  #broker: Promise<ServerNode> | undefined;
  /** What else is to be closed. */
  readonly #closed: (() => unknown)[] = [];
  #transfers = 0;
  #moved = 0;

  async start(): Promise<void> {
    const start = (id: string): Promise<ServerNode> => this.#runtime.start(`bench-${id}`, 'postgres', options);
    const [north, south, coordinator] = await Promise.all([start('north'), start('south'), start('coordinator')]);
    this.#nodes = { north, south, coordinator };
    this.#beside = { north: this.database('north'), south: this.database('south') };
    await Promise.all(Object.values(this.#beside).map((database) => database.query(content)));
  }

  /** Sessions of one's own. A deadlock across two servers is seen by neither, so no lock is waited for without end. */
  database(where: Side | 'coordinator'): TestDatabase {
    if (!this.#nodes) throw new Error('The world has not begun.');
    const database = new TestDatabase({ ...this.#nodes[where].endpoint, lock_timeout: 2000 });
    this.#opened.push(database);
    return database;
  }

  /** A connection of one's own to the Redis that carries messages, which is started when it is first asked for. */
  async redis(): Promise<Redis> {
    this.#broker ??= this.#runtime.start('bench-broker', 'redis', options);
    const { host, port, password } = (await this.#broker).endpoint;
    const redis = new Redis({ host, port, password });
    this.#closed.push(() => redis.disconnect());
    return redis;
  }

  /** Calls `notify` at each NOTIFY on a channel of one of the two, from a session of its own. */
  async listen(where: Side, channel: string, notify: () => void): Promise<void> {
    const client = new pg.Client({ ...this.#nodes?.[where].endpoint });
    this.#closed.push(() => client.end());
    await client.connect();
    client.on('notification', notify);
    await client.query(`LISTEN ${channel}`);
  }

  /** Creates a transfer between random accounts. The audit expects it to complete. */
  nextTransfer(): Transfer {
    const any = (limit: number): number => 1 + Math.floor(Math.random() * limit);
    this.#transfers += 1;
    const cents = any(100);
    this.#moved += cents;
    return { id: `transfer-${this.#transfers}`, from: any(accounts), to: any(accounts), cents };
  }

  /** @throws Error when the accounts are not, to the cent, as all transfers leave them */
  async audit(): Promise<void> {
    const sum = async (side: Side): Promise<number> => {
      const result = await this.#beside?.[side].query<{ sum: string }>(
        'SELECT sum(balance + reserved) AS sum FROM accounts',
      );
      return Number(result?.rows[0]?.sum);
    };
    const [north, south] = await Promise.all([sum('north'), sum('south')]);
    const [taken, given] = [accounts * wealth - north, south - accounts * wealth];
    if (taken === this.#moved && given === this.#moved) return;
    throw new Error(`${this.#moved} cents were to be moved; ${taken} have left the north, ${given} are in the south.`);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#opened.map((database) => database.close()), ...this.#closed.map((close) => close())]);
    await this.#runtime.close();
  }
}

/** The change in the north. @throws Error when there is not so much */
export async function debit(session: Session, { from, cents }: Transfer): Promise<void> {
  await session.query('UPDATE accounts SET balance = balance - $2 WHERE id = $1', [from, cents]);
}

/** The change in the south. */
export async function credit(session: Session, { to, cents }: Transfer): Promise<void> {
  await session.query('UPDATE accounts SET balance = balance + $2 WHERE id = $1', [to, cents]);
}
