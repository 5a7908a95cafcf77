/** A test's own connections, which are separate from the clients under test and unaffected by faults. */
import assert from 'node:assert/strict';
import { Cluster, type Redis } from 'ioredis';
import pg from 'pg';
import { type Database, databaseOfPool, type Session } from '../../../src/patterns/postgres.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';

export type AnyRedis = Redis | Cluster;

export class Beside<Client extends AnyRedis = AnyRedis> {
  readonly #connect: () => Promise<Client>;
  readonly #postgres: () => Endpoint;
  #redis: Promise<Client> | undefined;
  #pool: pg.Pool | undefined;

  /** Both connections are opened on first use. */
  constructor(connect: () => Promise<Client>, postgres: () => Endpoint) {
    this.#connect = connect;
    this.#postgres = postgres;
  }

  get redis(): Promise<Client> {
    this.#redis ??= this.#connect();
    return this.#redis;
  }

  get database(): Database {
    this.#pool ??= new pg.Pool({ ...this.#postgres() });
    return databaseOfPool(this.#pool);
  }

  /** Returns the recorded effects in order. */
  async effects(): Promise<string[]> {
    const { rows } = await this.database.query<{ what: string }>('SELECT what FROM effect ORDER BY id');
    return rows.map(({ what }) => what);
  }

  /** Deletes all data in Redis and Postgres, and then creates a new order with the given ID. */
  async clear(id: string): Promise<void> {
    const redis = await this.redis;
    await Promise.all(
      redis instanceof Cluster ? redis.nodes('master').map((node) => node.flushall()) : [redis.flushall()],
    );
    const { database } = this;
    // A prepared transaction that a client left unfinished still holds its locks.
    const prepared = await database.query<{ gid: string }>('SELECT gid FROM pg_prepared_xacts');
    for (const { gid } of prepared.rows) await database.query(`ROLLBACK PREPARED '${gid}'`);
    const { rows } = await database.query<{ name: string }>(
      "SELECT quote_ident(tablename) AS name FROM pg_tables WHERE schemaname = 'public'",
    );
    await database.query(`TRUNCATE ${rows.map(({ name }) => name).join(', ')} RESTART IDENTITY`);
    await database.query("INSERT INTO orders (id, status, fence) VALUES ($1, 'new', 0)", [id]);
  }

  async close(): Promise<void> {
    (await this.#redis)?.disconnect();
    await this.#pool?.end();
  }
}

/** Records a side effect by inserting its description into the `effect` table. */
export async function effect(session: Session, what: string): Promise<void> {
  await session.query('INSERT INTO effect (what) VALUES ($1)', [what]);
}

/** Asserts that the key's TTL in Redis covers the remaining lease that the client reports. */
export async function vouchesFor(redis: AnyRedis, key: string, validUntil: number): Promise<void> {
  const left = await redis.pttl(key);
  const reported = validUntil - performance.now();
  assert.ok(reported <= left + 1, `the client reports ${reported} ms remaining, but Redis reports ${left} ms`);
}
