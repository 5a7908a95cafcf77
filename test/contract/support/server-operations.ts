/** Direct reads and writes that simulate a lab's use of each server type. */

import { once } from 'node:events';
import { createConnection } from 'node:net';
import { Redis } from 'ioredis';
import pg from 'pg';
import type { CommonKind } from '../../../src/common/servers/server-kinds.ts';
import { requestConsul, retryDuringElection } from '../../../src/servers/consul/http-api.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { rowsOf, withMariaDb } from '../../../src/servers/mariadb/connection.ts';
import { ZooKeeperSession } from '../../../src/servers/zookeeper/connection.ts';

export interface ServerOperations {
  /** The key prefix to observe in order to see the values that `put` writes. */
  readonly prefix: string;
  put(endpoint: Endpoint, value: string): Promise<void>;
  /** Returns the stored value, or null if there is none. */
  get(endpoint: Endpoint): Promise<string | null>;
}

/** Runs Redis commands on a dedicated connection. */
export async function redis<T>(endpoint: Endpoint, use: (client: Redis) => Promise<T>): Promise<T> {
  const { host, port, password } = endpoint;
  const client = new Redis({ host, port, password, lazyConnect: true, retryStrategy: null, maxRetriesPerRequest: 0 });
  client.on('error', () => {});
  await client.connect();
  try {
    return await use(client);
  } finally {
    client.disconnect();
  }
}

/** Runs Postgres queries on a dedicated connection. */
export async function postgres<T>(endpoint: Endpoint, use: (client: pg.Client) => Promise<T>): Promise<T> {
  const client = new pg.Client({ ...endpoint, connectionTimeoutMillis: 5000 });
  client.on('error', () => {});
  await client.connect();
  try {
    return await use(client);
  } finally {
    await client.end();
  }
}

/** Runs ZooKeeper requests in a dedicated session. */
export async function zooKeeper<T>(endpoint: Endpoint, use: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
  const session = await ZooKeeperSession.open(endpoint);
  try {
    return await use(session);
  } finally {
    await session.close();
  }
}

export const serverOperations: Record<CommonKind | 'consul' | 'mariadb', ServerOperations> = {
  redis: {
    prefix: 'lock:',
    put: (endpoint, value) => redis(endpoint, async (client) => void (await client.set('lock:order-42', value))),
    get: (endpoint) => redis(endpoint, (client) => client.get('lock:order-42')),
  },
  zookeeper: {
    prefix: '/locks',
    put: (endpoint, value) =>
      zooKeeper(endpoint, async (session) => {
        await session.create('/locks', '', 'persistent');
        await session.create('/locks/order-42', value, 'persistent');
      }),
    get: (endpoint) =>
      zooKeeper(endpoint, (session) =>
        session.data('/locks/order-42').then(
          ({ data }) => data,
          () => null,
        ),
      ),
  },
  consul: {
    prefix: 'order',
    put: async (endpoint, value) => {
      const body = { Node: 'shop', Address: '127.0.0.1', Service: { Service: 'order-42', Address: value } };
      await retryDuringElection(() => requestConsul(endpoint, '/v1/catalog/register', { method: 'PUT', body }));
    },
    get: async (endpoint) => {
      type Found = readonly { readonly ServiceAddress: string }[];
      const { body } = await retryDuringElection(() => requestConsul<Found>(endpoint, '/v1/catalog/service/order-42'));
      return body[0]?.ServiceAddress ?? null;
    },
  },
  mariadb: {
    prefix: 'orders',
    put: (endpoint, value) =>
      withMariaDb(endpoint, async (client) => {
        await client.query('CREATE TABLE orders (id int PRIMARY KEY, owner text)');
        await client.query('INSERT INTO orders VALUES (42, ?)', [value]);
      }),
    get: (endpoint) =>
      withMariaDb(endpoint, async (client) => {
        const there = await rowsOf(client, `SHOW TABLES LIKE 'orders'`);
        if (there.length === 0) return null;
        const [row] = await rowsOf<{ owner: string }>(client, 'SELECT owner FROM orders WHERE id = 42');
        return row?.owner ?? null;
      }),
  },
  postgres: {
    prefix: 'orders',
    put: (endpoint, value) =>
      postgres(endpoint, async (client) => {
        await client.query('CREATE TABLE orders (id int PRIMARY KEY, owner text)');
        await client.query('INSERT INTO orders VALUES (42, $1)', [value]);
      }),
    get: (endpoint) =>
      postgres(endpoint, async (client) => {
        const there = await client.query(`SELECT to_regclass('orders') IS NOT NULL AS there`);
        if (!there.rows[0].there) return null;
        const { rows } = await client.query('SELECT owner FROM orders WHERE id = 42');
        return rows[0]?.owner ?? null;
      }),
  },
};

/** Connects and resolves when the connection is accepted; the caller destroys the socket. */
export async function connect({ host, port }: Endpoint): Promise<import('node:net').Socket> {
  const socket = createConnection({ host, port });
  await once(socket, 'connect', { signal: AbortSignal.timeout(2000) });
  return socket;
}
