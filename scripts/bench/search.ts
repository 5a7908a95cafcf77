/**
 * Counts how many runs a search plays in a minute, and what one costs: `npm run bench:search [seconds] [lab…]`. The same is
 * measured of the commit before runs went side by side, in turn with it, so that both have the same machine. Then `search-scaling.ts`.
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
  /** Schedules a minute. */
  readonly rate: number;
  /** Processor time of a schedule, s: of clients, servers and the lab process. */
  readonly cost: number;
}

/** A checkout of the commit, built. */
function checkOut(commit: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'distributed-lab-bench-'));
  execFileSync('git', ['worktree', 'add', '--detach', '--force', folder, commit], { cwd: root, stdio: 'ignore' });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

function build(folder: string): void {
  execFileSync(process.execPath, ['scripts/build.ts', '--production'], { cwd: folder, stdio: 'ignore' });
}

/** Has code searched for so many seconds. What a shell's `times` says of its children has all that they waited for. */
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
  console.log(`${availableParallelism()} processors; schedules a minute, and processor time of one`);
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
    const told = (all: readonly Measured[]): string =>
      `${of(all, 'rate').toFixed(0).padStart(4)} at ${of(all, 'cost').toFixed(2)} s`;
    const gain = (of(now, 'rate') / of(then, 'rate')).toFixed(1);
    console.log(`${lab.padEnd(20)} ${whose.padEnd(10)} ${before} ${told(then)}   now ${told(now)}   ${gain} × as many`);
  }
  const env = { ...process.env, DISTRIBUTED_LAB_CLIENTS: 'built' };
  execFileSync(process.execPath, [join(import.meta.dirname, 'search-scaling.ts')], { env, stdio: 'inherit' });
} finally {
  execFileSync('git', ['worktree', 'remove', '--force', old], { cwd: root });
  rmSync(old, { recursive: true, force: true });
}
