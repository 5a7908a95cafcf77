/**
 * Logs the primary keys of a large table's changed rows with triggers, so that a reset replaces only those rows. Each
 * table has its own log, without a key or a counter, so the log makes no transaction wait for another.
 */
import { createHash } from 'node:crypto';
import type { Connection } from 'mysql2/promise';
import { quoteName } from '../../common/sql/qualified-tables.ts';
import { maxRefilledRows } from '../core/app-data.ts';
import { columnsOf, run, type TableName } from './tables.ts';

/** The names of the logs and their triggers start with this. */
export const logPrefix = 'distributed_lab_log_';
/** The writes of a session that has set this variable are not logged. */
export const unlogged = '@distributed_lab_unlogged';

const events = { INSERT: ['NEW'], UPDATE: ['OLD', 'NEW'], DELETE: ['OLD'] } as const;

const prefixesQuery = `SELECT sub_part FROM information_schema.statistics
  WHERE table_schema = ? AND table_name = ? AND index_name = 'PRIMARY'`;

const nameOf = ({ id }: TableName): string => logPrefix + createHash('sha256').update(id).digest('hex').slice(0, 16);
const triggerOf = (table: TableName, event: string): string =>
  `${quoteName(table.schema, 'mariadb')}.${nameOf(table)}_${event}`;
export const logOf = (table: TableName): string => `mysql.${nameOf(table)}`;

/** Starts an empty log if the table is large and has a primary key, and returns the key's columns. */
export async function startLog(client: Connection, table: TableName): Promise<string | undefined> {
  const { id, schema } = table;
  const [rows] = await run(client, `SELECT 1 FROM ${id} LIMIT ${maxRefilledRows}, 1`);
  if (rows.length === 0) return undefined;
  const key = await columnsOf(client, table, `column_key = 'PRI'`);
  const [prefixes] = await run(client, prefixesQuery, [schema, table.name]);
  // The saved copy could not have a key on a generated column or a prefix.
  if (key.length === 0 || prefixes.length !== key.length || prefixes.flat().some(Boolean)) return undefined;
  const log = logOf(table);
  await run(client, `CREATE TABLE IF NOT EXISTS ${log} ENGINE = InnoDB AS SELECT ${key} FROM ${id} LIMIT 0`);
  await stopLog(client, table);
  for (const [event, versions] of Object.entries(events)) {
    const values = versions.map((version) => `(${key.map((column) => `${version}.${column}`)})`);
    await run(
      client,
      `CREATE TRIGGER ${triggerOf(table, event)} AFTER ${event} ON ${id} FOR EACH ROW
       IF ${unlogged} IS NULL THEN INSERT INTO ${log} VALUES ${values}; END IF`,
    );
  }
  await run(client, `DELETE FROM ${log}`);
  return key.join();
}

export async function stopLog(client: Connection, table: TableName): Promise<void> {
  for (const event of Object.keys(events)) await run(client, `DROP TRIGGER IF EXISTS ${triggerOf(table, event)}`);
}

/** Returns the length of a table's log, or -1 if the table may have been truncated, which fires no trigger. */
export async function logLength(client: Connection, table: TableName): Promise<number> {
  const length = Number((await run(client, `SELECT COUNT(*) FROM ${logOf(table)}`))[0]);
  // After TRUNCATE, every row is in the log.
  return (await run(client, `SELECT 1 FROM ${table.id} LIMIT ${length}, 1`))[0].length > 0 ? length : -1;
}

/** Returns a function that tells whether a table has all of its triggers. Recreating a table removes them. */
export async function loggedTables(client: Connection): Promise<(table: TableName) => boolean> {
  const [rows] = await run(client, 'SELECT trigger_name, event_object_table FROM information_schema.triggers');
  const has = (table: TableName, event: string): boolean =>
    rows.some(([trigger, owner]) => owner === table.name && trigger === `${nameOf(table)}_${event}`);
  return (table) => Object.keys(events).every((event) => has(table, event));
}
