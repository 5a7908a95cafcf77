/**
 * Provides servers that are shared by all tests in a `describe` block. After each test, the clients are closed and the
 * servers' data is deleted.
 */
import { Cluster, Redis, type RedisOptions } from 'ioredis';
import pg from 'pg';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { RedisCluster } from '../support/redis-cluster.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';

export type ClientOptions = Pick<RedisOptions, 'keyPrefix' | 'stringNumbers' | 'username' | 'password' | 'db'>;

export interface SharedServer<Client, Options> {
  readonly endpoint: Endpoint;
  connect(options?: Options): Client;
}

/** The table that `fenced-write.ts` and `store-issued-fence.ts` expect, with the row `order-1`. */
export const ordersTable = `
CREATE TABLE orders (id text PRIMARY KEY, status text NOT NULL, fence bigint NOT NULL DEFAULT 0);
INSERT INTO orders VALUES ('order-1', 'new')`;

export function sharedRedis(): SharedServer<Redis, ClientOptions> {
  return sharedServer<Redis, ClientOptions>(
    'redis',
    ({ host, port, password }, options) => new Redis({ host, port, password, ...options }).on('error', () => {}),
    (client) => client.disconnect(),
  );
}

/** Provides a shared Postgres server. To connect through a proxy, pass the proxy's endpoint to `connect`. */
export function sharedPostgres(): SharedServer<pg.Pool, Endpoint> {
  return sharedServer<pg.Pool, Endpoint>(
    'postgres',
    (endpoint, proxy) => new pg.Pool({ ...(proxy ?? endpoint) }).on('error', () => {}),
    (pool) => pool.end(),
  );
}

/** Provides a shared Redis Cluster. The returned `nodes` function opens a direct connection to each cluster node. */
export function sharedCluster(): { connect(options?: { keyPrefix: string }): Cluster; nodes(): Redis[] } {
  const cluster = new RedisCluster();
  const clients: (Cluster | Redis)[] = [];
  const host = '127.0.0.1';
  const track = <Client extends Cluster | Redis>(client: Client): Client => {
    client.on('error', () => {});
    clients.push(client);
    return client;
  };
  before(() => cluster.start());
  afterEach(async () => {
    for (const client of clients.splice(0)) client.disconnect();
    await cluster.clear();
  });
  after(() => cluster.close());
  return {
    connect: (options) => track(new Cluster([{ host, port: cluster.ports[0] }], options)),
    nodes: () => cluster.ports.map((port) => track(new Redis({ host, port }))),
  };
}

function sharedServer<Client, Options>(
  kind: 'redis' | 'postgres',
  open: (endpoint: Endpoint, options?: Options) => Client,
  close: (client: Client) => unknown,
): SharedServer<Client, Options> {
  const place = processesRuntime();
  const clients: Client[] = [];
  let endpoint: Endpoint;
  before(async () => {
    ({ endpoint } = await place.runtime.start(uniqueId(kind), kind, startOptions()));
  });
  afterEach(async () => {
    await Promise.all(clients.splice(0).map(close));
    await adminOf(kind).reset(endpoint);
  });
  after(() => place.close());
  return {
    get endpoint() {
      return endpoint;
    },
    connect(options) {
      const client = open(endpoint, options);
      clients.push(client);
      return client;
    },
  };
}
