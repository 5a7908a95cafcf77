/** Measures how the CPU time of `dlab check` grows from about 50,000 to about 500,000 events, for each lab. */
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import type { Lab } from '../../src/course/lab.ts';
import { type CheckerCase, checkerCases, repeated } from '../../test/support/histories/repeated-history.ts';
import { root } from '../setup/project-paths.ts';

/** Number of events in the smaller history. With fewer events, process startup would dominate the measurement. */
const smallSize = 50_000;
const maxRatio = 12;
/** Preloaded into `dlab`: writes the process's CPU usage to descriptor 3 at exit. */
const usageReporter = `data:text/javascript,import { writeSync } from 'node:fs';
  process.on('exit', () => writeSync(3, JSON.stringify(process.cpuUsage())));`;

const milliseconds = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;

function enlarged({ history: { events } }: CheckerCase, factor: number): HistoryEvent[] {
  return repeated(events, factor * Math.ceil(smallSize / (events.length - 1)));
}

function checkerTime({ scene }: CheckerCase, events: readonly HistoryEvent[]): number {
  const before = process.cpuUsage();
  scene.check(events);
  return milliseconds(process.cpuUsage(before));
}

function commandTime({ history, name }: CheckerCase, events: readonly HistoryEvent[], file: string): number {
  writeFileSync(file, [history.header, ...events].map((line) => `${JSON.stringify(line)}\n`).join(''));
  const args = ['--import', usageReporter, join(root, 'bin', 'dlab.mjs'), 'check', file];
  const { stdout, stderr, output } = spawnSync(process.execPath, args, {
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    encoding: 'utf8',
    timeout: 120_000,
  });
  if (!stdout || !output[3]) throw new Error(`dlab check gave no verdict for ${name}: ${stderr}`);
  return milliseconds(JSON.parse(output[3]));
}

/**
 * Finds which of the lab's recordings takes longest to check. Each recording is timed only at the smaller history size.
 * That size is large enough to reveal quadratic behavior.
 */
function slowestCase(lab: Lab): CheckerCase {
  const timed = checkerCases(lab).map((one) => ({ one, time: checkerTime(one, enlarged(one, 1)) }));
  return timed.reduce((slowest, next) => (next.time > slowest.time ? next : slowest)).one;
}

/** Prints a Markdown table, and returns whether every lab stayed within the allowed ratio. Needs a build. */
export function measureScaling(labs: readonly Lab[]): boolean {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'dlab-bench-'));
  const file = join(folder.path, 'history.jsonl');
  console.log('| Slowest recording | Events | `dlab check`, CPU ms | Ratio | Checker alone, CPU ms |');
  console.log('| --- | --- | --- | --- | --- |');
  const pair = (values: readonly number[]): string => values.map((n) => Math.round(n).toLocaleString('en')).join(' → ');
  let worst = 0;
  for (const lab of labs) {
    const slowest = slowestCase(lab);
    const histories = [enlarged(slowest, 1), enlarged(slowest, 10)];
    const alone = histories.map((events) => checkerTime(slowest, events));
    const [small = 0, large = 0] = histories.map((events) => commandTime(slowest, events, file));
    worst = Math.max(worst, large / small);
    const sizes = pair(histories.map(({ length }) => length));
    console.log(
      `| ${slowest.name} | ${sizes} | ${pair([small, large])} | ${(large / small).toFixed(1)} | ${pair(alone)} |`,
    );
  }
  console.log(`\nLargest ratio, including startup: ${worst.toFixed(1)} (limit: ${maxRatio})`);
  return worst <= maxRatio;
}
