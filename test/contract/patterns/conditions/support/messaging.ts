/**
 * Provides servers, connections and workers for the messaging pattern tests. Any resource that a test opens is closed
 * when the test ends.
 */
import assert from 'node:assert/strict';
import { Redis, type RedisOptions } from 'ioredis';
import pg from 'pg';
import { type Database, databaseOfClient, databaseOfPool, type Session } from '../../../../../src/patterns/postgres.ts';
import type { Endpoint } from '../../../../../src/servers/core/admin.ts';
import { processesRuntime, startOptions, uniqueId } from '../../../support/runtimes.ts';
import { type AbortPoint, atEveryAbortPoint } from './abort-points.ts';
import { LostCommit } from './lost-commit.ts';
import { startPgBouncer } from './pgbouncer.ts';
import { until } from './until.ts';

/** Handles a message by inserting one row with its payload. */
export async function apply(session: Session, { payload }: { readonly payload: string }): Promise<void> {
  await session.query('INSERT INTO effect (payload) VALUES ($1)', [payload]);
}

/** Returns the message names from `key/from` through `key/to`. */
export function numbered(key: string, from: number, to: number): string[] {
  return Array.from({ length: to - from + 1 }, (_, i) => `${key}/${from + i}`);
}

/** Builds a message from a name of the form `key/number`. The name is also the payload. */
export function messageNamed(name: string): { key: string; number: number; payload: string } {
  const [key = '', number] = name.split('/');
  return { key, number: Number(number), payload: name };
}

export class MessagingFixture {
  /** The test's own connections, which no fault affects. */
  database!: Database;
  redis!: Redis;
  /**
   * The text of each process warning caused by an error callback during this test. The warnings are captured instead of
   * printed.
   */
  warnings: string[] = [];
  #postgres!: Endpoint;
  #redis!: Endpoint;
  readonly #cleanups: (() => unknown)[] = [];

  /**
   * This constructor registers Mocha hooks, so it must be called inside a `describe` block. The tables in `schema` are
   * recreated before each test.
   */
  constructor(schema: string) {
    const place = processesRuntime();
    let pool: pg.Pool | undefined;
    before(async () => {
      const start = async (kind: 'postgres' | 'redis'): Promise<Endpoint> =>
        (await place.runtime.start(uniqueId(kind), kind, startOptions())).endpoint;
      [this.#postgres, this.#redis] = await Promise.all([start('postgres'), start('redis')]);
      pool = new pg.Pool({ ...this.#postgres });
      this.database = databaseOfPool(pool);
    });
    beforeEach(async () => {
      this.#captureWarnings();
      this.redis = this.openRedis();
      await this.redis.flushall();
      await pool?.query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public;
        CREATE TABLE effect (id bigint GENERATED ALWAYS AS IDENTITY, payload text); ${schema}`);
    });
    afterEach(async () => {
      for (const cleanup of this.#cleanups.splice(0).reverse()) await cleanup();
    });
    after(async () => {
      await pool?.end();
      await place.close();
    });
  }

  #captureWarnings(): void {
    const listeners = process.listeners('warning');
    this.warnings = [];
    process.removeAllListeners('warning').on('warning', (warning) => {
      if (warning.message.includes("'failed' callback")) this.warnings.push(warning.message);
      else for (const listener of listeners) listener(warning);
    });
    this.#cleanups.push(() => {
      process.removeAllListeners('warning');
      for (const listener of listeners) process.on('warning', listener);
    });
  }

  openRedis(options: Pick<RedisOptions, 'keyPrefix' | 'stringNumbers' | 'username' | 'password'> = {}): Redis {
    const { host, port, password } = this.#redis;
    const redis = new Redis({ host, port, password, ...options });
    this.#cleanups.push(() => redis.disconnect());
    return redis;
  }

  openPool(endpoint: Endpoint = this.#postgres): pg.Pool {
    const pool = new pg.Pool({ ...endpoint });
    // A failed test may still hold a connection, so do not wait.
    this.#cleanups.push(() => void pool.end());
    return pool;
  }

  async openClient(): Promise<pg.Client> {
    const client = new pg.Client({ ...this.#postgres });
    await client.connect();
    this.#cleanups.push(() => client.end());
    return client;
  }

  /** Returns a database handle that connects through PgBouncer. `poolSize` sets the number of server connections. */
  async behindPgBouncer(poolSize: number): Promise<Database> {
    const bouncer = await startPgBouncer(this.#postgres, poolSize);
    this.#cleanups.push(() => bouncer.close());
    return databaseOfPool(this.openPool(bouncer.endpoint));
  }

  /**
   * Returns a database handle for simulating a lost COMMIT response. The `nth` transaction to modify `table` is paused
   * while it commits.
   */
  async losingCommit(table: string, nth = 1): Promise<{ lost: LostCommit; database: Database }> {
    const lost = await LostCommit.arm(this.#postgres, table, nth);
    this.#cleanups.push(() => lost.close());
    return { lost, database: databaseOfPool(this.openPool(lost.endpoint)) };
  }

  /** Starts a worker, and returns a function that stops the worker and waits for it to finish. */
  start(run: (signal: AbortSignal) => Promise<void>): () => Promise<void> {
    const controller = new AbortController();
    const running = run(controller.signal);
    const stop = (): Promise<void> => {
      controller.abort();
      return running;
    };
    this.#cleanups.push(stop);
    return stop;
  }

  /** Creates a promise for handlers to wait on. It resolves automatically when the test ends. */
  gate(): PromiseWithResolvers<void> {
    const gate = Promise.withResolvers<void>();
    this.#cleanups.push(gate.resolve);
    return gate;
  }

  /**
   * Runs `operation` once for each abort point, with a new key each time. After each run, this method checks that no
   * transaction is still open and then calls `recover`.
   */
  async abortEverywhere(
    operation: (point: AbortPoint, database: Database, key: string) => Promise<unknown>,
    recover: (key: string) => Promise<void>,
  ): Promise<void> {
    const client = await this.openClient();
    const open = "SELECT pid FROM pg_stat_activity WHERE state LIKE 'idle in transaction%'";
    let runs = 0;
    await atEveryAbortPoint(async (point) => {
      const key = `key-${runs++}`;
      await operation(point, databaseOfClient(point.client(client), point.signal), key).catch((error: unknown) =>
        assert.equal(error, point.reason),
      );
      await point.settled();
      await until('no transaction is open', async () => (await this.column(open)).length === 0);
      await recover(key);
    });
  }

  /** Returns the first column of a query's result. */
  async column<T = string>(statement: string): Promise<T[]> {
    const { rows } = await this.database.query<Record<string, T>>(statement);
    return rows.map((row) => Object.values(row)[0] as T);
  }

  /** Returns the committed effects in order, optionally filtered by key. */
  async effects(key?: string): Promise<string[]> {
    const all = await this.column('SELECT payload FROM effect ORDER BY id');
    return all.filter((name) => key === undefined || name.startsWith(`${key}/`));
  }

  async untilApplied(name: string): Promise<void> {
    await until(`${name} is applied`, async () => (await this.effects()).includes(name));
  }

  /** Adds named messages to a stream. */
  async publish(stream: string, ...names: string[]): Promise<void> {
    const add = ({ key, number, payload }: ReturnType<typeof messageNamed>): Promise<unknown> =>
      this.redis.xadd(stream, '*', 'key', key, 'number', number, 'payload', payload);
    await Promise.all(names.map(messageNamed).map(add));
  }
}

/** Returns the payloads in a stream, in order. */
export async function payloadsIn(redis: Pick<Redis, 'xrange'>, stream: string): Promise<string[]> {
  return (await redis.xrange(stream, '-', '+')).map(([, fields]) => fields[5] ?? '');
}
