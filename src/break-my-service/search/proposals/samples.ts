/** Reads the rows of tables before and after serial runs. */
import type { Column } from '../../../servers/core/app-data.ts';
import { catalogDatabases, type SqlDatabase } from '../../deploy/data/databases.ts';
import type { CaseRun, RunMode } from '../../run/run-case.ts';
import type { ScenarioRunner } from '../scenario-runner.ts';
import { expressionOf, isBookkeeping, isState, type Row } from './measures.ts';

const maxRows = 50_000;

export interface Table {
  readonly name: string;
  readonly database: SqlDatabase;
  readonly columns: readonly Column[];
}

export interface Sample {
  readonly run: CaseRun;
  /** The rows of each table. */
  readonly before: readonly Row[][];
  readonly after: readonly Row[][];
}

export async function tablesOf(
  { deployment: { sandbox } }: ScenarioRunner,
  names: readonly string[],
): Promise<Table[]> {
  const ignored = sandbox.app.config.ignore.map((name) => name.toLowerCase());
  const tables: Table[] = [];
  for (const name of names.filter((one) => !isBookkeeping(one) && !ignored.includes(one))) {
    for (const database of catalogDatabases(sandbox)) {
      const prefix = database.service === undefined ? '' : `${database.name}.`;
      const all = (await database.data.columns(name)).filter((one) => one.key || one.type !== 'other' || isState(one));
      for (const [table, columns] of Map.groupBy(all, (column) => column.table)) {
        const size = Number((await database.data.query(`SELECT count(*) FROM ${table}`)).rows[0]?.[0]);
        if (size <= maxRows) tables.push({ name: prefix + table.replace(/["`]/g, ''), database, columns });
      }
    }
  }
  return tables;
}

async function readRows(tables: readonly Table[]): Promise<Row[][]> {
  const all: Row[][] = [];
  for (const { database, columns } of tables) {
    const result = await database.data.query(`SELECT ${columns.map(expressionOf)} FROM ${columns[0]?.table}`);
    // Long text is never compared.
    all.push(result.rows.map((row) => row.map((value) => (value && value.length > 100 ? '…' : value))));
  }
  return all;
}

/** The first request runs alone, then the first two, and so on. */
export const growingOrders = ({ baseline }: ScenarioRunner): number[][] =>
  baseline.runs.flatMap(({ planned: { order } }) => order.map((_, i) => order.slice(0, i + 1)));

export async function sample(
  runner: ScenarioRunner,
  tables: readonly Table[],
  orders: readonly number[][],
  purpose?: RunMode['purpose'],
): Promise<Sample[]> {
  const samples: Sample[] = [];
  let before: Row[][] = [];
  runner.behavior.beforeRequests = async () => {
    before = await readRows(tables);
  };
  try {
    for (const order of orders) {
      const run = await runner.serial(order, purpose);
      samples.push({ run, before, after: await readRows(tables) });
    }
  } finally {
    runner.behavior.beforeRequests = undefined;
  }
  return samples;
}
