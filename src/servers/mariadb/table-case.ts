/** MySQL and MariaDB ignore the case of table names on Windows and macOS, but not on Linux or in a container. */
import type { Endpoint } from '../core/admin.ts';
import type { Purpose } from '../core/executable.ts';
import { rowsOf, withMariaDb } from './connection.ts';

/** MySQL does not start unless its data directory was initialized with the same arguments. */
export const caseArguments = (purpose: Purpose): string[] =>
  purpose === 'lower-case-sandbox' ? ['--lower-case-table-names=1'] : [];

const tableNames = `SELECT CONCAT(table_schema, '.', table_name) AS name FROM information_schema.tables
  WHERE @@lower_case_table_names = 0`;

/** If an error reports a missing table, returns the existing table whose name differs from it only in case. */
export async function tableInOtherCase(server: Endpoint, message: string): Promise<string | undefined> {
  const missing = /^Table '(.+)' doesn't exist$/.exec(message)?.[1];
  if (!missing) return undefined;
  const tables = await withMariaDb(server, (client) => rowsOf<{ name: string }>(client, tableNames)).catch(() => []);
  return tables.find(({ name }) => name !== missing && name.toLowerCase() === missing.toLowerCase())?.name;
}
