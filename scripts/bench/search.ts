/**
 * Measures the fault search's runs per minute and CPU time per run, then runs `search-scaling.ts`. The baseline is a
 * commit whose search runs sequentially. The two versions alternate so that they see the same machine load.
 * Usage: npm run bench:search [seconds] [lab…]
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../setup/project-paths.ts';

const before = '70e1d91';
const usual = ['redis-lock', 'saga', 'zk-sequential-lock'];
const rounds = 2;

interface Measured {
  /** Schedules per minute. */
  readonly rate: number;
  /** CPU seconds per schedule, including clients, servers and the lab process. */
  readonly cost: number;
}

/** Checks out a commit in a temporary worktree that shares this checkout's dependencies. */
function checkOut(commit: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'distributed-lab-bench-'));
  execFileSync('git', ['worktree', 'add', '--detach', '--force', folder, commit], { cwd: root, stdio: 'ignore' });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

function build(folder: string): void {
  execFileSync(process.execPath, ['scripts/build.ts', '--production'], { cwd: folder, stdio: 'ignore' });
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

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return ((sorted[(sorted.length - 1) >> 1] ?? 0) + (sorted[sorted.length >> 1] ?? 0)) / 2;
}

const [seconds = 30, ...named] = process.argv.slice(2).map((word) => (/^\d+$/.test(word) ? Number(word) : word));
const labs = named.length > 0 ? named.map(String) : usual;
const old = checkOut(before);
try {
  for (const folder of [old, root]) build(folder);
  console.log(`${availableParallelism()} cores; schedules per minute and CPU time per schedule`);
  for (const [lab, whose] of labs.flatMap((one) =>
    (['reference', 'learner'] as const).map((code) => [one, code] as const),
  )) {
    const client = whose === 'learner' ? join(root, 'src', 'labs', lab, 'solution.ts') : whose;
    const then: Measured[] = [];
    const now: Measured[] = [];
    for (let round = 0; round < rounds; round++) {
      then.push(measure(old, lab, client, Number(seconds)));
      now.push(measure(root, lab, client, Number(seconds)));
    }
    const of = (all: readonly Measured[], what: keyof Measured): number => median(all.map((each) => each[what]));
    const format = (all: readonly Measured[]): string =>
      `${of(all, 'rate').toFixed(0).padStart(4)} at ${of(all, 'cost').toFixed(2)} s`;
    const gain = (of(now, 'rate') / of(then, 'rate')).toFixed(1);
    console.log(
      `${lab.padEnd(20)} ${whose.padEnd(10)} ${before} ${format(then)}   current ${format(now)}   ${gain}× speedup`,
    );
  }
  const env = { ...process.env, DISTRIBUTED_LAB_CLIENTS: 'built' };
  execFileSync(process.execPath, [join(import.meta.dirname, 'search-scaling.ts')], { env, stdio: 'inherit' });
} finally {
  execFileSync('git', ['worktree', 'remove', '--force', old], { cwd: root });
  rmSync(old, { recursive: true, force: true });
}
