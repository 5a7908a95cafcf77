/** What a test has beside its callers: connections of its own, which nothing befalls. */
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

  /** Both are connected to when they are needed. */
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

  /** What was done, in its order. */
  async effects(): Promise<string[]> {
    const { rows } = await this.database.query<{ what: string }>('SELECT what FROM effect ORDER BY id');
    return rows.map(({ what }) => what);
  }

  /** As if nobody had been there; the order `id` is new. */
  async clear(id: string): Promise<void> {
    const redis = await this.redis;
    await Promise.all(
      redis instanceof Cluster ? redis.nodes('master').map((node) => node.flushall()) : [redis.flushall()],
    );
    const { database } = this;
    // What a caller has prepared and never ended keeps its locks.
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

/** Leaves a row that says what was done. */
export async function effect(session: Session, what: string): Promise<void> {
  await session.query('INSERT INTO effect (what) VALUES ($1)', [what]);
}

/** Whatever a client says of its lease, Redis says as much. */
export async function vouchesFor(redis: AnyRedis, key: string, validUntil: number): Promise<void> {
  const left = await redis.pttl(key);
  const said = validUntil - performance.now();
  assert.ok(said <= left + 1, `it says ${said} ms, and Redis ${left}`);
}
