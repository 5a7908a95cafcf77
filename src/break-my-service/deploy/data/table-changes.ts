/** Finds the tables that a run changes by comparing the data, so it also sees the writes of triggers and procedures. */

import { withoutLiterals } from '../../../common/sql/tokens.ts';
import type { TableStamps } from '../../../servers/core/app-data.ts';
import { type Query, serviceOf } from '../../setup/service-file/config.ts';
import type { App } from '../../setup/service-file/read.ts';
import type { AppSandbox } from '../sandbox.ts';
import { catalogDatabases } from './databases.ts';

/** All names are in lowercase, without their schemas. A table in a service's own database is '<database>.<table>'. */
export interface TableChanges {
  readonly tables: readonly string[];
  readonly changed: readonly string[];
  /** The views and functions. Their results can depend on any table. */
  readonly derived: readonly string[];
}

/** Returns a function that lists the changes since this call. */
export async function watchTables(sandbox: AppSandbox): Promise<() => Promise<TableChanges>> {
  const read = (): Promise<TableStamps[]> => Promise.all(catalogDatabases(sandbox).map(({ data }) => data.stamps()));
  const earlier = new Set((await read()).flatMap(({ tables }) => tables.map(({ stamp }) => stamp)));
  return async () => {
    const current = await read();
    const tables = current
      .flatMap((one) => one.tables)
      .map(({ database, name, stamp }) => ({ name: tableName(sandbox.app, database, name), stamp }));
    return {
      tables: tables.map(({ name }) => name),
      changed: tables.flatMap(({ name, stamp }) => (earlier.has(stamp) ? [] : name)),
      derived: current.flatMap(({ derived }) => derived.map((name) => name.toLowerCase())),
    };
  };
}

export function tableName(app: App, database: string | undefined, table: string): string {
  const isOwn = app.config.ownDatabases.some((one) => one.toLowerCase() === database?.toLowerCase());
  return (isOwn ? `${database}.${table}` : table).toLowerCase();
}

/** Splits a {@link tableName}. The database is empty unless it is a service's own. */
export function splitTableName(app: App, name: string): { database: string; table: string } {
  const database = app.config.ownDatabases.find((one) => name.startsWith(`${one.toLowerCase()}.`)) ?? '';
  return { database, table: database ? name.slice(database.length + 1) : name };
}

/** Returns the tables and views that a query may read. Every word counts, in case it names one. */
export function namedIn(
  app: App,
  { query, server, service }: Query,
  { tables, derived }: Omit<TableChanges, 'changed'>,
): Omit<TableChanges, 'changed'> {
  const { sqlServer, database: home } = serviceOf(app.config, service);
  const dialect = (server ?? sqlServer) === 'postgres' ? 'postgres' : 'mariadb';
  const sql = withoutLiterals(query, dialect).toLowerCase();
  const words = new Set(sql.match(/[\p{L}\w$]+/gu));
  const isNamed = (one: string): boolean => words.has(one) || (/[^\p{L}\w$]/u.test(one) && sql.includes(one));
  const resolved = (sql.replace(/["`]/g, '').match(/[\p{L}\w$.-]+/gu) ?? []).flatMap((name) => {
    const [{ database }, last] = [splitTableName(app, name), name.slice(name.lastIndexOf('.') + 1)];
    // Any other qualifier is a schema or the main service's database.
    return [tableName(app, database || home, last), ...(database || last === name ? [] : [last])];
  });
  const groups = Map.groupBy(tables, (name) => splitTableName(app, name).table);
  return {
    tables: [...groups].flatMap(([table, namesakes]) => {
      const exact = namesakes.filter((name) => resolved.includes(name));
      return exact.length > 0 || !isNamed(table) ? exact : namesakes;
    }),
    derived: derived.filter(isNamed),
  };
}
