/** Compares the cost of a sample with that of reading the lock tables, while many sessions wait for one row. */

import { delimiter, join } from 'node:path';
import { inspectionReport } from '../../../src/cli/inspector/json-report.ts';
import { inspectOnce } from '../../../test/support/inspector/attached-server.ts';
import { startHotRow } from '../../../test/support/inspector/hot-row.ts';
import { condaFolder, provideFromConda } from '../../setup/conda-servers.ts';
import { digits, median, printTable } from '../statistics.ts';

const lengths = { postgres: [50, 100, 500], mariadb: [50, 100, 500, 2000], mysql: [50, 100, 500, 2000] } as const;
const samples = 15;
/** InnoDB's lock tables have a row for every pair of waiters, so reading them for a longer queue stalls the server. */
const maxDirect = 500;

export async function run(): Promise<void> {
  await provideFromConda('mysql');
  process.env.PATH = [process.env.PATH, join(condaFolder('mysql'), 'bin')].join(delimiter);
  const rows: string[][] = [];
  for (const kind of ['postgres', 'mariadb', 'mysql'] as const) {
    const row = await startHotRow(kind, Math.max(...lengths[kind]));
    try {
      const holder = await row.connect();
      await holder.query('BEGIN; UPDATE stock SET n = 1 WHERE id = 1');
      for (const waiters of lengths[kind]) {
        await row.queue(waiters);
        const cost = median(await row.sampleCosts(samples));
        const direct = waiters <= maxDirect ? median(await row.directCosts(5)) : undefined;
        const comparison = direct ? [digits(direct, 1), digits(cost / direct, 2)] : ['', ''];
        const report = inspectionReport({ ...(await inspectOnce(row.url)), released: [], releasedOmitted: 0 }, 'en');
        const isFound = report.waits.length === 1 && report.waits[0]?.session === holder.id;
        const size = digits(JSON.stringify(report).length / 1000, 0);
        rows.push([kind, String(waiters), digits(cost, 1), ...comparison, size, isFound ? 'yes' : 'no']);
      }
    } finally {
      await row.close();
    }
  }
  printTable(
    ['server', 'waiters', 'server CPU per sample, ms', 'direct read, ms', 'ratio', 'JSON, kB', 'root blocker'],
    rows,
  );
}
