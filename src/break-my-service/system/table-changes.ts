/** Finds the tables that a run changes by comparing the data, so it also sees the writes of triggers and procedures. */
import type { TableStamps } from '../../servers/core/app-data.ts';
import { catalogDatabases } from './databases.ts';
import type { AppSandbox } from './sandbox.ts';

/** All names are in lowercase, without their schemas. */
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
    const tables = current.flatMap((database) => database.tables);
    return {
      tables: tables.map(({ name }) => name.toLowerCase()),
      changed: tables.flatMap(({ name, stamp }) => (earlier.has(stamp) ? [] : name.toLowerCase())),
      derived: current.flatMap(({ derived }) => derived.map((name) => name.toLowerCase())),
    };
  };
}
