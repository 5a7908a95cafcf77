/** Reads MariaDB rows, keyed by table and primary key. */
import type { Connection } from 'mysql2/promise';
import type { ObservedState } from '../core/admin.ts';
import { rowsOf } from './connection.ts';

/** Maximum number of rows reported per table. */
const limit = 1000;

interface Column {
  readonly table: string;
  readonly name: string;
  readonly isKey: number;
}

/** Reads the rows of every table whose name starts with one of the prefixes. Skips tables without a primary key. */
export async function readRows(client: Connection, prefixes: readonly string[]): Promise<ObservedState[]> {
  const columns = await rowsOf<Column>(
    client,
    `SELECT table_name AS \`table\`, column_name AS name, column_key = 'PRI' AS isKey
     FROM information_schema.columns WHERE table_schema = DATABASE() ORDER BY table_name, ordinal_position`,
  );
  const seen: ObservedState[] = [];
  for (const [table, own] of Map.groupBy(columns, (column) => column.table)) {
    const key = own.filter(({ isKey }) => isKey);
    if (key.length === 0 || !prefixes.some((prefix) => table.startsWith(prefix))) continue;
    const id = `CONCAT_WS(',', ${key.map(({ name }) => quoted(name)).join(', ')})`;
    const fields = own.map(({ name }) => `'${name}', ${quoted(name)}`);
    const rows = await rowsOf<{ id: string; value: string }>(
      client,
      `SELECT ${id} AS id, JSON_OBJECT(${fields.join(', ')}) AS value FROM ${quoted(table)} ORDER BY 1 LIMIT ${limit}`,
    );
    for (const row of rows) {
      seen.push({ key: `${table}/${row.id}`, value: row.value, left: null, whose: null, cause: 'seen' });
    }
  }
  return seen;
}

function quoted(name: string): string {
  return `\`${name.replaceAll('`', '``')}\``;
}
