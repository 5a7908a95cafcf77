/** Describes and reads the tables that a scenario changes. */
import type { Column } from '../../servers/core/app-data.ts';
import { catalogDatabases, type SqlDatabase } from '../deploy/data/databases.ts';
import type { AppSandbox } from '../deploy/sandbox.ts';
import { expressionOf, isBookkeeping, type Row } from './proposals/measures.ts';

export const maxRows = 50_000;

export interface Table {
  readonly name: string;
  readonly database: SqlDatabase;
  readonly columns: readonly Column[];
  /** Whether it has too many rows to be read in every run. */
  readonly isLarge: boolean;
}

/** Omits logs, and the tables in `ignore`. */
export async function describeTables(sandbox: AppSandbox, names: readonly string[]): Promise<Table[]> {
  const ignored = sandbox.app.config.ignore.map((name) => name.toLowerCase());
  const tables: Table[] = [];
  for (const name of names.filter((one) => !isBookkeeping(one) && !ignored.includes(one))) {
    for (const database of catalogDatabases(sandbox)) {
      const prefix = database.service === undefined ? '' : `${database.name}.`;
      for (const [table, columns] of Map.groupBy(await database.data.columns(name), (column) => column.table)) {
        const size = Number((await database.data.query(`SELECT count(*) FROM ${table}`)).rows[0]?.[0]);
        tables.push({ name: prefix + table.replace(/["`]/g, ''), database, columns, isLarge: size > maxRows });
      }
    }
  }
  return tables;
}

export async function readRows(tables: readonly Table[]): Promise<Row[][]> {
  const all: Row[][] = [];
  for (const { database, columns } of tables)
    all.push((await database.data.query(`SELECT ${columns.map(expressionOf)} FROM ${columns[0]?.table}`)).rows);
  return all;
}
