import { createHash } from 'node:crypto';
import type { Connection } from 'mysql2/promise';
import { retryUntilReady } from '../../common/platform/timeouts.ts';
import { type ServerKind, serverName } from '../../common/servers/server-kinds.ts';
import type { Endpoint, ServerAdmin } from '../core/admin.ts';
import { accessDenied } from '../core/external-claim.ts';
import { recordedVersion, rowsOf, withMariaDb } from './connection.ts';
import { databaseName } from './local-server.ts';
import { observeMariaDb, observerLock } from './observer.ts';
import { preparedBranches, rollBackPrepared } from './xa-branches.ts';

function ready(kind: ServerKind, endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }> {
  return retryUntilReady(
    signal,
    20,
    () =>
      withMariaDb(endpoint, async (client) => {
        const [row] = await rowsOf<{ version: string }>(client, 'SELECT VERSION() AS version');
        return { version: recordedVersion(kind, row?.version ?? '') };
      }),
    (error) => error.code === 'ER_ACCESS_DENIED_ERROR' && accessDenied(serverName(kind), endpoint, error),
  );
}

export const systemDatabases = `('mysql', 'sys', 'information_schema', 'performance_schema')`;

/** Lists all databases except the system databases. */
async function databases(client: Connection): Promise<string[]> {
  const rows = await rowsOf<{ name: string }>(
    client,
    `SELECT schema_name AS name FROM information_schema.schemata WHERE schema_name NOT IN ${systemDatabases} ORDER BY 1`,
  );
  return rows.map(({ name }) => name);
}

/**
 * Rolls back all prepared XA branches and deletes all non-system databases. A prepared XA branch cannot be rolled back
 * by another session while the original session is still connected. The reset therefore starts by killing all lab
 * connections except those used by observers.
 */
async function reset(endpoint: Endpoint): Promise<void> {
  await withMariaDb({ ...endpoint, database: 'mysql' }, async (client) => {
    const others = await rowsOf<{ id: number }>(
      client,
      `SELECT id AS id FROM information_schema.processlist
       WHERE id <> CONNECTION_ID() AND user = SUBSTRING_INDEX(USER(), '@', 1) AND IS_USED_LOCK(${observerLock('id')}) IS NULL`,
    );
    // The connection may have just closed.
    for (const { id } of others) await client.query(`KILL ${id}`).catch(() => {});
    await rollBackPrepared(client);
    for (const name of await databases(client)) await client.query('DROP DATABASE ??', [name]);
    await client.query('CREATE DATABASE ??', [databaseName]);
  });
}

async function fingerprint(endpoint: Endpoint): Promise<string> {
  return withMariaDb(endpoint, async (client) => {
    const hash = createHash('sha256');
    hash.update(JSON.stringify((await preparedBranches(client)).map(({ id }) => id)));
    for (const database of await databases(client)) {
      const tables = await rowsOf<{ name: string }>(
        client,
        'SELECT table_name AS name FROM information_schema.tables WHERE table_schema = ? ORDER BY 1',
        [database],
      );
      hash.update(JSON.stringify([database, tables]));
      for (const { name } of tables) {
        const rows = await rowsOf(client, 'SELECT * FROM ??.??', [database, name]);
        hash.update(JSON.stringify(rows.map((row) => JSON.stringify(row)).sort()));
      }
    }
    return hash.digest('hex');
  });
}

/** Manages a MariaDB or MySQL server's non-system databases and prepared XA branches. */
export const adminFor = (kind: 'mariadb' | 'mysql'): ServerAdmin => ({
  kind,
  ready: (endpoint, signal) => ready(kind, endpoint, signal),
  reset,
  fill: (endpoint, content) => withMariaDb(endpoint, async (client) => void (await client.query(content))),
  fingerprint,
  observe: observeMariaDb,
});
