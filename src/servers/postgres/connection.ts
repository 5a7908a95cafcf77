/** One connection to a Postgres, for the lab's own use: every wait is limited. */
import type { Client, ClientConfig, Pool, PoolClient } from 'pg';
import { closeOnError, withResource } from '../../platform/close-resource.ts';
import { within } from '../../platform/timeouts.ts';
import type { Endpoint } from '../core/admin.ts';
import { claimMark } from '../core/external-claim.ts';
import { type SecureEndpoint, tlsOptions } from '../core/tls-socket.ts';

const limit = 5000;
/** A connection is kept so long for the next run, ms. */
const kept = 10_000;
/** A server that does not answer for so long when we leave is taken to be frozen, ms. */
const goodbye = 500;

function settingsOf({ host, port, user, password, database, tls }: SecureEndpoint, name: string): ClientConfig {
  const limits = { connectionTimeoutMillis: limit, query_timeout: limit };
  return { host, port, user, password, database, application_name: name, ssl: tls && tlsOptions(host, tls), ...limits };
}

/**
 * Connects once. The caller ends it with {@link disconnect}.
 * @throws the socket's or the server's error
 */
export async function connectPostgres(endpoint: SecureEndpoint, name = claimMark): Promise<Client> {
  const { Client } = (await import('pg')).default;
  const client = new Client(settingsOf(endpoint, name));
  // A broken connection shows in the query that is under way, or in the next one.
  client.on('error', () => {});
  // The driver leaves the socket open when it has no password to offer.
  await closeOnError(client.connect(), () => client.connection.stream.destroy());
  return client;
}

/** Runs `use` over a connection of its own. */
export function withPostgres<T>(endpoint: Endpoint, use: (client: Client) => Promise<T>): Promise<T> {
  return withResource(connectPostgres(endpoint), disconnect, use);
}

/**
 * Connections that are kept for a while. A new backend reads the catalogues anew, which is half of what it costs to empty a database
 * and fill it again, or to observe a short run.
 */
export class ConnectionPools {
  readonly #pools = new WeakMap<Endpoint, Pool>();

  /** The caller gives it back with {@link release}. @throws the socket's or the server's error */
  async take(endpoint: Endpoint): Promise<PoolClient> {
    const { Pool } = (await import('pg')).default;
    const settings = { ...settingsOf(endpoint, claimMark), idleTimeoutMillis: kept, allowExitOnIdle: true };
    // As above; one that breaks while it is idle leaves the pool.
    const ignore = (): void => {};
    const pool =
      this.#pools.get(endpoint) ??
      new Pool(settings).on('error', ignore).on('connect', (one) => one.on('error', ignore));
    this.#pools.set(endpoint, pool);
    return pool.connect();
  }

  /** @param tidy resolves when the connection is fit for the next; it is ended where that fails, or the server is frozen */
  async release(client: PoolClient, tidy: Promise<unknown>): Promise<void> {
    await within(goodbye, tidy).then(
      () => client.release(),
      () => {
        client.connection.stream.destroy();
        client.release(true);
      },
    );
  }
}

const forContent = new ConnectionPools();

/** Runs `use` over a connection that is kept for a while. */
export async function withPooledPostgres(endpoint: Endpoint, use: (client: Client) => Promise<unknown>): Promise<void> {
  const client = await forContent.take(endpoint);
  const used = use(client);
  await used.finally(() => forContent.release(client, used));
}

/** Says goodbye, but does not wait for a server that is frozen. */
export async function disconnect(client: Client): Promise<void> {
  await within(goodbye, client.end()).catch(() => client.connection.stream.destroy());
}

export async function serverVersion(client: Client): Promise<string> {
  const { rows } = await client.query<{ server_version: string }>('SHOW server_version');
  return rows[0]?.server_version.split(' ')[0] ?? '';
}
