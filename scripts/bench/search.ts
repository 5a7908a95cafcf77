/**
 * `npm run bench:search` compares the fault search with a baseline commit, and exits with code 1 if it misses a target.
 * The two versions alternate so that they see the same machine load.
 * `--sample` is the number of wrong solutions per lab. `--throughput` measures runs per minute and scaling instead.
 */
import { parseArgs } from 'node:util';
import { labs } from '../../src/labs/index.ts';
import { exitWithUsage } from '../usage.ts';
import { withBaseline } from './search-baseline.ts';
import { compareThroughput } from './search-throughput.ts';
import { compareTimes } from './search-times.ts';

const usage = 'bench:search -- [lab…] [--sample 2] [--seed 1] [--throughput seconds]';
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    sample: { type: 'string', default: '2' },
    seed: { type: 'string', default: '1' },
    throughput: { type: 'string' },
  },
});
if (!/^\d+$/.test(values.sample) || !(Number(values.throughput ?? 1) > 0)) exitWithUsage(usage, labs);

const defaultLabs = values.throughput
  ? ['redis-lock', 'saga', 'zk-sequential-lock']
  : ['redis-lock', 'lease-pause', 'zk-lock', 'two-phase-commit', 'local-message-table', 'idempotency'];
const ids = positionals.length > 0 ? positionals : defaultLabs;
const selected = ids.map((id) => labs.find((lab) => lab.id === id) ?? exitWithUsage(usage, labs));

withBaseline((old) => {
  if (values.throughput) compareThroughput(old, ids, Number(values.throughput));
  else if (!compareTimes(old, selected, Number(values.sample), values.seed)) process.exitCode = 1;
});
