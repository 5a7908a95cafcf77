/** Queues many sessions for one row of a real server. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { retryUntilReady } from '../../src/common/platform/timeouts.ts';
import { connectionUrl } from '../../src/servers/core/connection-url.ts';
import { connectMariaDb, socketOf } from '../../src/servers/mariadb/connection.ts';
import { samplerName } from '../../src/servers/postgres/sampler-query.ts';
import { startOwnServer, whileAttached } from './attached-server.ts';

export type SqlKind = 'postgres' | 'mariadb';

export interface SqlSession {
  readonly id: string;
  query(sql: string): Promise<Record<string, unknown>[]>;
}

export interface HotRow {
  readonly url: string;
  readonly admin: SqlSession;
  connect(): Promise<SqlSession>;
  /** Adds sessions that update row 1 of `stock`, until the server reports this many waiters. */
  queue(waiters: number): Promise<void>;
  /** Returns the CPU time that the server spends on each of several samples, in milliseconds. Linux only. */
  sampleCosts(samples: number): Promise<number[]>;
  close(): Promise<void>;
}

const dialects = {
  postgres: {
    settings: (connections: number) => [`--max_connections=${connections}`],
    waiters: 'SELECT count(*) AS n FROM pg_locks WHERE NOT granted',
    sampler: `SELECT pid AS task FROM pg_stat_activity WHERE application_name = '${samplerName}' ORDER BY backend_start DESC`,
  },
  mariadb: {
    settings: (connections: number) => [`--max-connections=${connections}`, '--innodb-lock-wait-timeout=3600'],
    waiters: `SELECT variable_value AS n FROM information_schema.global_status WHERE variable_name = 'INNODB_ROW_LOCK_CURRENT_WAITS'`,
    sampler: 'SELECT tid AS task FROM information_schema.processlist ORDER BY id DESC LIMIT 1',
  },
} as const;

/** Starts a server whose table `stock` has the rows 1 and 2. The caller locks row 1. */
export async function startHotRow(kind: SqlKind, maxWaiters: number): Promise<HotRow> {
  const dialect = dialects[kind];
  const server = await startOwnServer(kind, (args) => [...args, ...dialect.settings(maxWaiters + 30)]);
  const url = connectionUrl(kind, server.endpoint);
  const sockets: { destroy(): void }[] = [];

  async function connect(): Promise<SqlSession> {
    if (kind === 'mariadb') {
      const client = await connectMariaDb(server.endpoint);
      sockets.push(socketOf(client));
      return { id: String(client.threadId), query: async (sql) => (await client.query(sql))[0] as never };
    }
    const client = new (await import('pg')).default.Client(url).on('error', () => {});
    await client.connect();
    sockets.push(client.connection.stream);
    const query = async (sql: string): Promise<Record<string, unknown>[]> => (await client.query(sql)).rows;
    return { id: String((await query('SELECT pg_backend_pid() AS id'))[0]?.['id']), query };
  }

  const admin = await connect();
  await admin.query('CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 0), (2, 0)');
  let queued = 0;
  return {
    url,
    admin,
    connect,
    async queue(waiters) {
      for (; queued < waiters; queued++)
        (await connect()).query('UPDATE stock SET n = n + 1 WHERE id = 1').catch(() => {});
      await retryUntilReady(AbortSignal.timeout(60_000), 50, async () =>
        assert.equal(Number((await admin.query(dialect.waiters))[0]?.['n']), waiters),
      );
    },
    sampleCosts: (samples) =>
      whileAttached(
        url,
        async (session) => {
          const task = (await admin.query(dialect.sampler))[0]?.['task'];
          const cpuMs = async (): Promise<number> =>
            Number.parseInt(await readFile(`/proc/${task}/task/${task}/schedstat`, 'utf8'), 10) / 1e6;
          const costs: number[] = [];
          while (costs.length < samples) {
            const before = await cpuMs();
            await session.refresh();
            assert.equal(session.inspector.snapshot().servers[0]?.state, 'connected');
            costs.push((await cpuMs()) - before);
          }
          return costs;
        },
        { once: true },
      ),
    async close() {
      await server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
