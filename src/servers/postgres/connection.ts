/** One connection to a Postgres, for the lab's own use: every wait is limited. */
import type { Client } from 'pg';
import { claimMark } from '../claims.ts';
import { NoAnswer, within } from '../limit.ts';
import type { Endpoint } from '../service.ts';

const limit = 5000;

/**
 * Connects once. The caller ends it with {@link disconnect}.
 * @throws the socket's or the server's error
 */
export async function connectPostgres(endpoint: Endpoint, name = claimMark): Promise<Client> {
  const { Client } = (await import('pg')).default;
  const client = new Client({
    host: endpoint.host,
    port: endpoint.port,
    user: endpoint.user,
    password: endpoint.password,
    database: endpoint.database,
    application_name: name,
    connectionTimeoutMillis: limit,
    query_timeout: limit,
  });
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

/** Says goodbye, but does not wait for a server that is frozen. */
export async function disconnect(client: Client): Promise<void> {
  await within(500, client.end(), () => new NoAnswer()).catch(() => client.connection.stream.destroy());
}
