/** Reads and deletes everything that a lab could have written to Postgres. */
import { createHash, type Hash } from 'node:crypto';
import type { Client } from 'pg';
import type { Endpoint } from '../core/admin.ts';
import { claimMark } from '../core/external-claim.ts';
import { withPostgres } from './connection.ts';

/** SQL condition that excludes system schemas. */
export const ownSchemas = `nspname <> 'information_schema' AND nspname NOT LIKE 'pg\\_%'`;
/** Name prefix of the database that labs create on an external server. */
export const scratchPrefix = 'distributed_lab_scratch_';
const preparedTransactions = 'SELECT gid AS name FROM pg_prepared_xacts WHERE database = current_database()';
/**
 * SQL condition that holds if a Distributed Lab runtime started the server, as indicated by a custom setting. Databases
 * and roles may be dropped only on such a server. On an external server, the lab may modify only one database.
 */
const isOwned = `(coalesce(current_setting('distributed_lab.own', true), '') = 'on'
  AND NOT starts_with(current_database(), '${scratchPrefix}'))`;
/** These two queries select nothing on an external server. System roles and the current user are excluded. */
const otherRoles = `SELECT rolname AS name FROM pg_roles
  WHERE ${isOwned} AND rolname NOT LIKE 'pg\\_%' AND rolname <> current_user ORDER BY 1`;
const otherDatabases = `SELECT datname AS name FROM pg_database
  WHERE ${isOwned} AND NOT datistemplate AND datname <> current_database() ORDER BY 1`;

async function names(client: Client, query: string): Promise<string[]> {
  const { rows } = await client.query<{ name: string }>(query);
  return rows.map(({ name }) => name);
}

/** Like {@link names}, for several queries in one round trip. Each query sees the effects of the previous ones. */
async function nameLists(client: Client, ...queries: readonly string[]): Promise<string[][]> {
  const results = [await client.query<{ name: string }>(queries.join(';'))].flat();
  return results.map(({ rows }) => rows.map(({ name }) => name));
}

/**
 * Terminates sessions, rolls back prepared transactions and drops schemas. On a server that we started, also drops
 * other databases and roles.
 */
export async function wipeServer(endpoint: Endpoint, client: Client): Promise<void> {
  // Terminate sessions first, because a session that is idle in a transaction would keep its locks.
  const [, prepared = [], schemas = [], databases = [], roles = []] = await nameLists(
    client,
    `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
     WHERE (datname = current_database() OR ${isOwned}) AND pid <> pg_backend_pid()
       AND application_name NOT LIKE '${claimMark}%' AND backend_type = 'client backend'`,
    preparedTransactions,
    `SELECT nspname AS name FROM pg_namespace WHERE ${ownSchemas}`,
    otherDatabases,
    otherRoles,
  );
  await rollBack(client, prepared);
  for (const database of databases) await dropDatabase(endpoint, client, database);
  // The statements of one query form a transaction.
  const drops = schemas.map((schema) => `DROP SCHEMA ${client.escapeIdentifier(schema)} CASCADE;`);
  await client.query(`${drops.join(' ')} CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC`);
  for (const role of roles) await dropRole(client, role);
}

async function rollBack(client: Client, prepared: readonly string[]): Promise<void> {
  for (const gid of prepared) await client.query(`ROLLBACK PREPARED ${client.escapeLiteral(gid)}`);
}

async function dropDatabase(endpoint: Endpoint, client: Client, database: string): Promise<void> {
  // Prepared transactions block DROP DATABASE, and can be rolled back only from within their own database.
  await withPostgres({ ...endpoint, database }, async (own) => rollBack(own, await names(own, preparedTransactions)));
  await client.query(`DROP DATABASE ${client.escapeIdentifier(database)} WITH (FORCE)`);
}

async function dropRole(client: Client, role: string): Promise<void> {
  await client.query(`DROP OWNED BY ${client.escapeIdentifier(role)}`);
  await client.query(`DROP ROLE ${client.escapeIdentifier(role)}`);
}

export interface ListedObject {
  /** The object's ID. An object that is dropped and recreated under the same name gets a new ID. */
  readonly id: string;
  /** The object type, such as 'table', 'function' or 'prepared transaction'. */
  readonly kind: string;
  readonly name: string;
  /** The quoted, qualified name that DROP accepts. */
  readonly identity: string;
}

/** Lists all user-created objects in the database, except dependent objects such as a table's indexes. */
export async function listObjects(client: Client): Promise<ListedObject[]> {
  const { rows } = await client.query<ListedObject>(`
    SELECT d.classid || '/' || d.objid AS id, a.type AS kind, coalesce(CASE WHEN a.type = 'type' THEN o.name END, a.object_names[cardinality(a.object_names)]) AS name,
      o.identity
    FROM pg_depend d JOIN pg_namespace n ON d.refclassid = 'pg_namespace'::regclass AND d.refobjid = n.oid,
      pg_identify_object(d.classid, d.objid, 0) o, pg_identify_object_as_address(d.classid, d.objid, 0) a
    WHERE ${ownSchemas} AND NOT EXISTS (
      SELECT FROM pg_depend part WHERE (part.classid, part.objid, part.objsubid) = (d.classid, d.objid, 0)
        AND part.deptype IN ('a', 'i', 'e'))
    UNION ALL SELECT 'schema/' || oid, 'schema', nspname::text, quote_ident(nspname) FROM pg_namespace
      WHERE ${ownSchemas} AND nspname <> 'public'
    UNION ALL SELECT 'lo/' || oid, 'large object', oid::text, '' FROM pg_largeobject_metadata
    UNION ALL SELECT 'xid/' || transaction, 'prepared transaction', gid, '' FROM pg_prepared_xacts WHERE database = current_database()`);
  return rows;
}

/**
 * A query that lists relations, functions, schemas and prepared transactions. It includes each relation's columns and a
 * digest of each function's source.
 */
const objects = `
  SELECT n.nspname AS schema, c.relname AS name, c.relkind::text AS kind,
    (SELECT string_agg(a.attname || ' ' || format_type(a.atttypid, a.atttypmod) || ' ' || a.attnotnull, ',' ORDER BY a.attnum)
     FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped) AS detail
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE ${ownSchemas} AND c.relkind <> 't'
  UNION ALL
  SELECT n.nspname, p.proname, 'function', md5(p.prosrc) FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
  WHERE ${ownSchemas}
  UNION ALL
  SELECT n.nspname, '', 'schema', '' FROM pg_namespace n WHERE ${ownSchemas}
  UNION ALL
  SELECT '', gid, 'prepared transaction', '' FROM pg_prepared_xacts WHERE database = current_database()
  ORDER BY 1, 2, 3, 4`;

interface DatabaseObject {
  readonly schema: string;
  readonly name: string;
  readonly kind: string;
  readonly detail: string | null;
}

/**
 * Returns a digest of the database. If Distributed Lab started the server, the digest also covers all other databases
 * and roles.
 */
export async function fingerprint(endpoint: Endpoint): Promise<string> {
  const hash = createHash('sha256');
  const others = await withPostgres(endpoint, async (client) => {
    await digestDatabase(client, hash);
    hash.update(JSON.stringify(await names(client, otherRoles)));
    return names(client, otherDatabases);
  });
  for (const database of others) {
    hash.update(JSON.stringify(database));
    await withPostgres({ ...endpoint, database }, (client) => digestDatabase(client, hash));
  }
  return hash.digest('hex');
}

/** Returns an order-independent digest of the rows of a quoted table or a subquery, or '' if there are no rows. */
export async function digestRows(client: Client, source: string): Promise<string> {
  const { rows } = await client.query<{ digest: string | null }>(
    `SELECT md5(string_agg(hash, '' ORDER BY hash)) AS digest FROM (SELECT md5(ROW(t.*)::text) AS hash FROM ${source} t) hashes`,
  );
  return rows[0]?.digest ?? '';
}

async function digestDatabase(client: Client, hash: Hash): Promise<void> {
  await client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
  const { rows } = await client.query<DatabaseObject>(objects);
  for (const object of rows) {
    hash.update(JSON.stringify(object));
    if (!['r', 'p', 'm', 'S'].includes(object.kind)) continue;
    const table = `${client.escapeIdentifier(object.schema)}.${client.escapeIdentifier(object.name)}`;
    // A sequence has no row type.
    const source = object.kind === 'S' ? `(SELECT last_value, is_called FROM ${table})` : table;
    hash.update(await digestRows(client, source));
  }
  await client.query('COMMIT');
}
