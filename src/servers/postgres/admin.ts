import { retryUntilReady } from '../../common/platform/timeouts.ts';
import type { ClaimableAdmin, Endpoint, Login } from '../core/admin.ts';
import { accessDenied } from '../core/external-claim.ts';
import { serverVersion, withPooledPostgres, withPostgres } from './connection.ts';
import { claimPostgres } from './external/claim.ts';
import { checkLogin } from './login-check.ts';
import { observePostgres } from './observer.ts';
import { fingerprint, wipeServer } from './stored-data.ts';

/** SQLSTATE class 28 means invalid authorization, and 3D000 means an unknown database. */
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
  await withPooledPostgres(endpoint, async (client) => {
    await checkLogin(endpoint, client);
    await wipeServer(endpoint, client);
  });
}

function fill(endpoint: Endpoint, content: string): Promise<void> {
  return withPooledPostgres(endpoint, async (client) => {
    await client.query(content);
    // Discard any role or search path that the setup SQL has set.
    await client.query('DISCARD ALL');
  });
}

/** Creates a login role. Roles are server-wide, so a reset drops them only if Distributed Lab started the server. */
async function createLogin(endpoint: Endpoint, { user, password }: Login): Promise<void> {
  await withPostgres(endpoint, async (client) => {
    await client.query(`CREATE ROLE ${client.escapeIdentifier(user)} LOGIN PASSWORD ${client.escapeLiteral(password)}`);
  });
}

/**
 * Manages one Postgres database, including its non-system schemas and prepared transactions. On a server that we
 * started, it also manages all other databases and roles. `reset` terminates all sessions except Distributed Lab's own,
 * which releases their advisory locks.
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
