/** Queues many sessions for one row of a real server. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { retryUntilReady } from '../../../src/common/platform/timeouts.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { connectMariaDb, socketOf } from '../../../src/servers/mariadb/connection.ts';
import { innoDbCacheMs } from '../../../src/servers/mariadb/lock-waits.ts';
import { samplerName } from '../../../src/servers/postgres/sampler-query.ts';
import { startOwnServer, whileAttached } from './attached-server.ts';

export type SqlKind = 'postgres' | 'mariadb' | 'mysql';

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
  /** Returns the same for reading every row of the server's lock tables. */
  directCosts(samples: number): Promise<number[]>;
  close(): Promise<void>;
}

const innoDbSettings = (connections: number): string[] => [
  `--max-connections=${connections}`,
  '--innodb-lock-wait-timeout=3600',
];

const dialects = {
  postgres: {
    settings: (connections: number) => [`--max_connections=${connections}`],
    waiters: 'SELECT count(*) AS n FROM pg_locks WHERE NOT granted',
    sampler: `SELECT pid AS task FROM pg_stat_activity WHERE application_name = '${samplerName}' ORDER BY backend_start DESC`,
    self: 'SELECT pg_backend_pid() AS task',
    tables: ['pg_locks', 'pg_stat_activity'],
  },
  mariadb: {
    settings: innoDbSettings,
    waiters: `SELECT variable_value AS n FROM information_schema.global_status WHERE variable_name = 'INNODB_ROW_LOCK_CURRENT_WAITS'`,
    sampler: 'SELECT tid AS task FROM information_schema.processlist ORDER BY id DESC LIMIT 1',
    self: 'SELECT tid AS task FROM information_schema.processlist WHERE id = CONNECTION_ID()',
    tables: [
      'information_schema.innodb_trx',
      'information_schema.innodb_locks',
      'information_schema.innodb_lock_waits',
    ],
  },
  mysql: {
    settings: innoDbSettings,
    waiters: `SELECT COUNT(*) AS n FROM performance_schema.data_locks WHERE lock_status = 'WAITING'`,
    sampler: 'SELECT thread_os_id AS task FROM performance_schema.threads ORDER BY processlist_id DESC LIMIT 1',
    self: 'SELECT thread_os_id AS task FROM performance_schema.threads WHERE processlist_id = CONNECTION_ID()',
    tables: ['information_schema.innodb_trx', 'performance_schema.data_locks', 'performance_schema.data_lock_waits'],
  },
} as const;

/** Starts a server whose table `stock` has the rows 1 and 2. The caller locks row 1. */
export async function startHotRow(
  kind: SqlKind,
  maxWaiters: number,
  settings: readonly string[] = [],
): Promise<HotRow> {
  const dialect = dialects[kind];
  const server = await startOwnServer(kind, (args) => [...args, ...dialect.settings(maxWaiters + 30), ...settings]);
  const url = connectionUrl(kind, server.endpoint);
  const sockets: { destroy(): void }[] = [];

  async function connect(): Promise<SqlSession> {
    if (kind !== 'postgres') {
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

  async function costsOf(taskQuery: string, samples: number, read: () => Promise<void>): Promise<number[]> {
    const task = (await admin.query(taskQuery))[0]?.['task'];
    const cpuMs = async (): Promise<number> => {
      // The pause lets InnoDB's cache expire, and the kernel account for the task's last time slice.
      await delay(innoDbCacheMs);
      return Number.parseInt(await readFile(`/proc/${task}/task/${task}/schedstat`, 'utf8'), 10) / 1e6;
    };
    const costs: number[] = [];
    for (let before = await cpuMs(); costs.length < samples; ) {
      await read();
      const after = await cpuMs();
      costs.push(after - before);
      before = after;
    }
    return costs;
  }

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
        (session) =>
          costsOf(dialect.sampler, samples, async () => {
            await session.refresh();
            assert.equal(session.inspector.snapshot().servers[0]?.state, 'connected');
          }),
        { once: true },
      ),
    directCosts: (samples) =>
      costsOf(dialect.self, samples, async () => {
        await admin.query(dialect.tables.map((table) => `SELECT * FROM ${table}`).join(';'));
      }),
    async close() {
      await server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
