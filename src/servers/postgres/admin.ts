import { retryUntilReady } from '../../platform/timeouts.ts';
import type { ClaimableAdmin, Endpoint, Login } from '../core/admin.ts';
import { accessDenied } from '../core/external-claim.ts';
import { serverVersion, withPooledPostgres, withPostgres } from './connection.ts';
import { claimPostgres } from './external/claim.ts';
import { observePostgres } from './observer.ts';
import { fingerprint, wipeServer } from './stored-data.ts';

/** SQLSTATE class 28 is a refused authorization, and 3D000 is an unknown database. */
const refusedLogin = /^(28|3D000)/;

function ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }> {
  return retryUntilReady(
    signal,
    10,
    () =>
      withPostgres(endpoint, async (client) => {
        await client.query('SELECT 1');
        return { version: await serverVersion(client) };
      }),
    (error) => refusedLogin.test(error.code ?? '') && accessDenied('Postgres', endpoint, error),
  );
}

async function reset(endpoint: Endpoint): Promise<void> {
  // Fails where a client has changed the password, which a connection that was kept does not notice.
  await withPostgres(endpoint, async () => {});
  await withPooledPostgres(endpoint, (client) => wipeServer(endpoint, client));
}

function fill(endpoint: Endpoint, content: string): Promise<void> {
  return withPooledPostgres(endpoint, async (client) => {
    await client.query(content);
    // A role or a search path that it has set.
    await client.query('DISCARD ALL');
  });
}

/** A role is the whole server's, and a reset drops it only from a server of ours. */
async function createLogin(endpoint: Endpoint, { user, password }: Login): Promise<void> {
  await withPostgres(endpoint, async (client) => {
    await client.query(`CREATE ROLE ${client.escapeIdentifier(user)} LOGIN PASSWORD ${client.escapeLiteral(password)}`);
  });
}

/**
 * Postgres: one database of one server, all schemas but the system's, and its prepared transactions; on a server that a
 * runtime of ours has started also all other databases and roles. Advisory locks end with their sessions, and `reset`
 * ends all sessions.
 */
export const postgresAdmin: ClaimableAdmin = {
  kind: 'postgres',
  ready,
  reset,
  createLogin,
  fill,
  fingerprint,
  observe: observePostgres,
  claim: claimPostgres,
};
