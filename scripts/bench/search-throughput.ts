/** Measures the fault search's runs per minute and CPU time per run, then runs `search-scaling.ts`. */
import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { root } from '../setup/project-paths.ts';
import { baseline, median } from './search-baseline.ts';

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
function measure(folder: string, lab: string, client: string, seconds: number): Measured {
  const call = [join(folder, 'dist', 'dlab.mjs'), 'break', lab, '--client', client, '--seed', '1'];
  const args = ['-c', '"$@"; times', 'sh', process.execPath, ...call, '--seconds', `${seconds}`, '--json'];
  const env = { ...process.env, DISTRIBUTED_LAB_CLIENTS: undefined };
  const output = execFileSync('sh', args, { cwd: folder, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });
  const [line = '{}', ...times] = output.trim().split('\n');
  const { tries, ms } = JSON.parse(line) as { tries: number; ms: number };
  const used = Array.from(times.at(-1)?.matchAll(/(\d+)m([\d.]+)s/g) ?? [], ([, m, s]) => Number(m) * 60 + Number(s));
  return { rate: (tries * 60_000) / ms, cost: used.reduce((sum, each) => sum + each, 0) / tries };
}

/** @param old the folder of the built baseline */
export function compareThroughput(old: string, labs: readonly string[], seconds: number): void {
  console.log(`${availableParallelism()} cores; schedules per minute and CPU time per schedule`);
  for (const [lab, whose] of labs.flatMap((one) =>
    (['reference', 'learner'] as const).map((code) => [one, code] as const),
  )) {
    const client = whose === 'learner' ? join(root, 'src', 'labs', lab, 'solution.ts') : whose;
    const then: Measured[] = [];
    const now: Measured[] = [];
    for (let round = 0; round < rounds; round++) {
      then.push(measure(old, lab, client, seconds));
      now.push(measure(root, lab, client, seconds));
    }
    const of = (all: readonly Measured[], what: keyof Measured): number => median(all.map((each) => each[what]));
    const format = (all: readonly Measured[]): string =>
      `${of(all, 'rate').toFixed(0).padStart(4)} at ${of(all, 'cost').toFixed(2)} s`;
    const gain = (of(now, 'rate') / of(then, 'rate')).toFixed(1);
    console.log(
      `${lab.padEnd(20)} ${whose.padEnd(10)} ${baseline} ${format(then)}   current ${format(now)}   ${gain}× speedup`,
    );
  }
  const env = { ...process.env, DISTRIBUTED_LAB_CLIENTS: 'built' };
  execFileSync(process.execPath, [join(import.meta.dirname, 'search-scaling.ts')], { env, stdio: 'inherit' });
}
