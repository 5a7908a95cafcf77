/** Measures how the cost of a sample grows with the number of sessions that wait for one row. */
import { inspectionReport } from '../../../src/common/protocol/inspector/json-report.ts';
import { inspectOnce } from '../../../test/support/attached-server.ts';
import { startHotRow } from '../../../test/support/hot-row.ts';
import { digits, median, printTable } from '../statistics.ts';

const lengths = { postgres: [50, 100, 500], mariadb: [50, 100, 500, 2000] } as const;
const samples = 15;

export async function run(): Promise<void> {
  const rows: string[][] = [];
  for (const kind of ['postgres', 'mariadb'] as const) {
    const row = await startHotRow(kind, Math.max(...lengths[kind]));
    try {
      const holder = await row.connect();
      await holder.query('BEGIN; UPDATE stock SET n = 1 WHERE id = 1');
      let shortest: number | undefined;
      for (const waiters of lengths[kind]) {
        await row.queue(waiters);
        const cost = median(await row.sampleCosts(samples));
        shortest ??= cost;
        const report = inspectionReport({ ...(await inspectOnce(row.url)), released: [], releasedOmitted: 0 }, 'en');
        const isFound = report.waits.length === 1 && report.waits[0]?.session === holder.id;
        const size = digits(JSON.stringify(report).length / 1000, 0);
        rows.push([kind, String(waiters), digits(cost, 1), digits(cost / shortest, 1), size, isFound ? 'yes' : 'no']);
      }
    } finally {
      await row.close();
    }
  }
  printTable(['server', 'waiters', 'server CPU per sample, ms', 'ratio', 'JSON, kB', 'root blocker'], rows);
}
