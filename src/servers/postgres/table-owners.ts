/** Reads the owners of Postgres tables. */
import type { Client } from 'pg';
import type { ObservedState } from '../core/admin.ts';
import { ownSchemas } from './stored-data.ts';

/** The key prefix that makes the observer report table owners. */
export const ownerPrefix = 'owner/';

/**
 * Returns each table's owner, keyed by 'owner/<table>'. If tables in different schemas share a name, the value lists
 * all of their owners.
 */
export async function readOwners(client: Client): Promise<ObservedState[]> {
  const { rows } = await client.query<{ name: string; owner: string }>(
    `SELECT c.relname AS name, string_agg(pg_get_userbyid(c.relowner), ', ' ORDER BY n.nspname) AS owner
     FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
     WHERE ${ownSchemas} AND nspname <> 'distributed_lab' AND c.relkind IN ('r', 'p') GROUP BY 1 ORDER BY 1`,
  );
  return rows.map(({ name, owner }) => ({
    key: ownerPrefix + name,
    value: owner,
    left: null,
    whose: owner,
    cause: 'seen',
  }));
}
