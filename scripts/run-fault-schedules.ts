/**
 * `npm run test:schedules -- <lab> <count> [seed]` runs a lab's reference implementation under seeded fault schedules
 * and lists the inconclusive runs. The exit code is 1 if a run fails or is aborted. Aborts caused by infrastructure
 * failures do not affect the exit code.
 */

import { openOutput, progress } from '../src/cli/output/output.ts';
import { labs } from '../src/labs/index.ts';
import { withLab } from '../test/support/labs/with-labs.ts';
import { runSchedules } from '../test/support/search/search-runs.ts';
import { exitWithUsage } from './usage.ts';

const [id, ...numbers] = process.argv.slice(2);
const [count = 0, seed = 1] = numbers.map(Number);
const lab = labs.find((known) => known.id === id);
if (!lab || !Number.isInteger(count) || count < 1 || !Number.isInteger(seed)) {
  exitWithUsage('test:schedules -- <lab> <count> [seed]', labs);
}

openOutput({ json: false, progress: process.stderr.isTTY });
const { passed, report } = await withLab(lab, (bench) => runSchedules(bench, lab, { count, seed }, progress.update));
progress.clear();
console.log(report);
process.exit(passed ? 0 : 1);
