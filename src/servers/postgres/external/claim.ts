/** Claims an external Postgres server by taking an advisory lock in the configured database. */
import type { Client } from 'pg';
import { closeOnError } from '../../../common/platform/close-resource.ts';
import type { Claim, Endpoint } from '../../core/admin.ts';
import { ClaimLoss, claimMark, inUse } from '../../core/external-claim.ts';
import { connectPostgres, disconnect } from '../connection.ts';
import { LabDatabase } from './lab-database.ts';

const claimName = `${claimMark} claim`;
/** 'dlab' in ASCII. */
const claimLock = 0x646c6162;

async function holderOf(client: Client): Promise<string> {
  const { rows } = await client.query<{ name: string }>(
    `SELECT application_name AS name FROM pg_locks JOIN pg_stat_activity USING (pid)
     WHERE locktype = 'advisory' AND objid = $1 AND granted AND datname = current_database()`,
    [claimLock],
  );
  return rows[0]?.name.slice(claimName.length + 1) || '?';
}

/**
 * Removes the comment that earlier versions of Distributed Lab put on the public schema. Those versions would wipe any
 * database that still has the comment.
 */
async function removeLegacyMark(client: Client): Promise<void> {
  const { rowCount } = await client.query(
    `SELECT FROM pg_namespace WHERE nspname = 'public' AND obj_description(oid, 'pg_namespace') LIKE $1`,
    [`${claimMark} %@%`],
  );
  if (rowCount) await client.query(`COMMENT ON SCHEMA public IS 'standard public schema'`);
}

async function acquire(client: Client, endpoint: Endpoint): Promise<LabDatabase> {
  const { rows } = await client.query<{ taken: boolean }>('SELECT pg_try_advisory_lock($1) AS taken', [claimLock]);
  if (!rows[0]?.taken) throw inUse('Postgres', endpoint, await holderOf(client));
  await removeLegacyMark(client);
  return LabDatabase.open(client, endpoint);
}

export async function claimPostgres(endpoint: Endpoint, owner: string): Promise<Claim> {
  const client = await connectPostgres(endpoint, `${claimName} ${owner}`);
  const database = await closeOnError(acquire(client, endpoint), () => disconnect(client));

  const loss = new ClaimLoss();
  client.on('end', () => loss.lose('no response'));
  return {
    endpoint: database.endpoint,
    onLost: loss.onLost,
    reset: () => database.reset(),
    beginRun: (setup = '') => database.beginRun(setup),
    release: async () => {
      if (loss.giveUp()) await database.drop().finally(() => disconnect(client));
    },
  };
}
