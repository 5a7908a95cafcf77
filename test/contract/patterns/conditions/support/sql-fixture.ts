/** A Postgres server shared by a suite. The patterns' tables are emptied before each test. */
import pg from 'pg';
import { idempotencyKeys } from '../../../../../src/patterns/idempotency-key.ts';
import { type Database, databaseOfPool } from '../../../../../src/patterns/postgres.ts';
import { sagaSchema } from '../../../../../src/patterns/saga.ts';
import { sagaStepSchema } from '../../../../../src/patterns/saga-step.ts';
import { tccLog } from '../../../../../src/patterns/tcc-coordinator.ts';
import { tccFence } from '../../../../../src/patterns/tcc-participant.ts';
import { decisionLog } from '../../../../../src/patterns/two-phase-commit.ts';
import { entryTable } from '../../../../../src/patterns/versioned-write.ts';
import type { Endpoint } from '../../../../../src/servers/core/admin.ts';
import { processesRuntime, startOptions, uniqueId } from '../../../support/runtimes.ts';
import { until } from './until.ts';

const schemas = {
  idempotency_key: idempotencyKeys,
  saga: sagaSchema,
  saga_step: sagaStepSchema,
  tcc_decisions: tccLog,
  tcc_fence: tccFence,
  decisions: decisionLog,
  entry: entryTable,
  orders: 'CREATE TABLE orders (id text PRIMARY KEY, status text NOT NULL, fence bigint NOT NULL)',
  effect: 'CREATE TABLE effect (what text NOT NULL)',
};

/**
 * A Postgres test fixture. Create the fixture inside a `describe` block, because its constructor registers Mocha hooks.
 */
export class SqlFixture {
  endpoint!: Endpoint;
  /** Direct connections without faults. */
  database!: Database;
  readonly #opened: (pg.Pool | pg.Client)[] = [];

  constructor() {
    const place = processesRuntime();
    before(async () => {
      this.endpoint = (await place.runtime.start(uniqueId('postgres'), 'postgres', startOptions())).endpoint;
      await this.pool().query(Object.values(schemas).join(';'));
    });
    beforeEach(() => {
      this.database = databaseOfPool(this.pool());
      return this.clear();
    });
    afterEach(() => Promise.all(this.#opened.splice(0).map((opened) => opened.end())));
    after(() => place.close());
  }

  /** Opens a pool that is closed after the test. */
  pool(config: pg.PoolConfig = {}): pg.Pool {
    const pool = new pg.Pool({ ...this.endpoint, ...config });
    this.#opened.push(pool);
    return pool;
  }

  /** Connects a client that is closed after the test. */
  async client(config: pg.ClientConfig = {}): Promise<pg.Client> {
    const client = new pg.Client({ ...this.endpoint, ...config });
    this.#opened.push(client);
    await client.connect();
    return client;
  }

  async clear(): Promise<void> {
    const deletes = Object.keys(schemas).map((table) => `DELETE FROM ${table}`);
    await this.database.query(deletes.join(';'));
  }

  /** Returns the committed rows of `effect`, sorted. */
  async effects(): Promise<string[]> {
    const { rows } = await this.database.query<{ what: string }>('SELECT what FROM effect ORDER BY what');
    return rows.map(({ what }) => what);
  }

  /** Waits until no connection is running a statement or has a transaction open. */
  async untilIdle(): Promise<void> {
    const busy = `SELECT FROM pg_stat_activity
      WHERE backend_type = 'client backend' AND state <> 'idle' AND pid <> pg_backend_pid()`;
    await until('no transaction is open', async () => (await this.database.query(busy)).rowCount === 0);
  }
}
