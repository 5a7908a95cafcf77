/**
 * `npm run bench:search` runs `search-languages.ts`, measures the search's runs per minute and CPU time per run, then
 * runs `search-scaling.ts`. With `--languages`, it stops after the first, which then covers the named labs.
 */
import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { labs } from '../../src/labs/index.ts';
import { root } from '../setup/project-paths.ts';
import { countArgument, exitWithUsage } from '../usage.ts';
import { digits, mean, printTable } from './statistics.ts';

const rounds = 2;

interface Measured {
  /** Schedules per minute. */
  readonly rate: number;
  /** CPU seconds per schedule, including clients, servers and the lab process. */
  readonly cost: number;
}

/**
 * Runs a fault search for the given duration. CPU time comes from the shell's `times` builtin, which includes every
 * descendant process whose parent waited for it.
 */
function measure(lab: string, client: string, seconds: number): Measured {
  const call = [join(root, 'dist', 'dlab.mjs'), 'break', lab, '--client', client, '--seed', '1'];
  const args = ['-c', '"$@"; times', 'sh', process.execPath, ...call, '--seconds', `${seconds}`, '--json'];
  const env = { ...process.env, DISTRIBUTED_LAB_CLIENTS: undefined };
  const output = execFileSync('sh', args, { cwd: root, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
  const [line = '{}', ...times] = output.trim().split('\n');
  const { tries, ms } = JSON.parse(line) as { tries: number; ms: number };
  const used = Array.from(times.at(-1)?.matchAll(/(\d+)m([\d.]+)s/g) ?? [], ([, m, s]) => Number(m) * 60 + Number(s));
  return { rate: (tries * 60_000) / ms, cost: used.reduce((sum, each) => sum + each, 0) / tries };
}

function runScript(name: string, ...args: readonly string[]): void {
  const env = { ...process.env, DISTRIBUTED_LAB_CLIENTS: 'built' };
  execFileSync(process.execPath, [join(import.meta.dirname, name), ...args], { env, stdio: 'inherit' });
}

const usage = 'bench:search -- [lab…] [--seconds 10] [--languages]';
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: 'string', default: '10' }, languages: { type: 'boolean' } },
});
const seconds = countArgument(values.seconds, usage);
const ids = positionals.length > 0 ? positionals : ['redis-lock', 'saga', 'zk-sequential-lock'];
if (!ids.every((id) => labs.some((lab) => lab.id === id))) exitWithUsage(usage, labs);

runScript('search-languages.ts', ...(values.languages && positionals.length > 0 ? positionals : ['redis-lock']));
if (values.languages) process.exit();

const rows = ids.flatMap((lab) =>
  Object.entries({ reference: 'reference', solution: `src/labs/${lab}/solution.ts` }).map(([name, client]) => {
    const results = Array.from({ length: rounds }, () => measure(lab, client, seconds));
    return [lab, name, digits(mean(results, 'rate'), 0), digits(mean(results, 'cost'), 2)];
  }),
);
printTable([`${availableParallelism()} cores`, 'code', 'runs per minute', 'CPU seconds per run'], rows);
runScript('search-scaling.ts');
