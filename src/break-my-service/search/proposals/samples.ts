/** Reads the rows of tables before and after serial runs. */

import type { CaseRun, RunMode } from '../../run/run-case.ts';
import type { ScenarioRunner } from '../scenario-runner.ts';
import { describeTables, readRows, type Table } from '../tables.ts';
import { isState, type Row } from './measures.ts';

export interface Sample {
  readonly run: CaseRun;
  /** The rows of each table. */
  readonly before: readonly Row[][];
  readonly after: readonly Row[][];
}

/** Returns the small tables, with the columns that a query can compare. */
export async function tablesOf({ deployment }: ScenarioRunner, names: readonly string[]): Promise<Table[]> {
  return (await describeTables(deployment.sandbox, names)).flatMap(({ columns: all, ...table }) => {
    const columns = all.filter((one) => one.key || one.type !== 'other' || isState(one));
    return columns.length > 0 && !table.isLarge ? { ...table, columns } : [];
  });
}

/** Long text is never compared. */
const shortRows = async (tables: readonly Table[]): Promise<Row[][]> =>
  (await readRows(tables)).map((rows) =>
    rows.map((row) => row.map((value) => (value && value.length > 100 ? '…' : value))),
  );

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
    before = await shortRows(tables);
  };
  try {
    for (const order of orders) {
      const run = await runner.serial(order, purpose);
      samples.push({ run, before, after: await shortRows(tables) });
    }
  } finally {
    runner.behavior.beforeRequests = undefined;
  }
  return samples;
}
