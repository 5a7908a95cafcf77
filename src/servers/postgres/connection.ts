/** One connection to a Postgres, for the lab's own use: every wait is limited. */
import type { Client, ClientConfig, Pool } from 'pg';
import { claimMark } from '../claims.ts';
import { NoAnswer, within } from '../limit.ts';
import type { Endpoint } from '../service.ts';

const limit = 5000;
/** A connection is kept so long for the next run, ms. */
const kept = 10_000;

function settingsOf({ host, port, user, password, database }: Endpoint, name: string): ClientConfig {
  const limits = { connectionTimeoutMillis: limit, query_timeout: limit };
  return { host, port, user, password, database, application_name: name, ...limits };
}

/**
 * Connects once. The caller ends it with {@link disconnect}.
 * @throws the socket's or the server's error
 */
export async function connectPostgres(endpoint: Endpoint, name = claimMark): Promise<Client> {
  const { Client } = (await import('pg')).default;
  const client = new Client(settingsOf(endpoint, name));
  // A broken connection shows in the query that is under way, or in the next one.
  client.on('error', () => {});
  await client.connect();
  return client;
}

/** Runs `use` over a connection of its own. */
export async function withPostgres<T>(endpoint: Endpoint, use: (client: Client) => Promise<T>): Promise<T> {
  const client = await connectPostgres(endpoint);
  try {
    return await use(client);
  } finally {
    await disconnect(client);
  }
}

const pools = new WeakMap<Endpoint, Pool>();

/**
 * Runs `use` over a connection that is kept for a while. A new backend reads the catalogues anew, which is half of what it costs to
 * empty a database and fill it again.
 */
export async function withKeptPostgres(endpoint: Endpoint, use: (client: Client) => Promise<unknown>): Promise<void> {
  const { Pool } = (await import('pg')).default;
  const settings = { ...settingsOf(endpoint, claimMark), idleTimeoutMillis: kept, allowExitOnIdle: true };
  // As above; one that breaks while it is idle leaves the pool.
  const ignore = (): void => {};
  const pool =
    pools.get(endpoint) ?? new Pool(settings).on('error', ignore).on('connect', (one) => one.on('error', ignore));
  pools.set(endpoint, pool);
  const client = await pool.connect();
  try {
    await use(client);
    client.release();
  } catch (error) {
    client.release(true);
    throw error;
  }
}

/** Says goodbye, but does not wait for a server that is frozen. */
export async function disconnect(client: Client): Promise<void> {
  await within(500, client.end(), () => new NoAnswer()).catch(() => client.connection.stream.destroy());
}
