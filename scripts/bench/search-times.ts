/** Compares the time to the first failure and the time for a complete search with those of the baseline. */
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { basename, join } from 'node:path';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import type { Lab } from '../../src/course/lab.ts';
import { type Answer, searchedAnswersOf, sourceOf } from '../../src/course/verification/sample-answers.ts';
import { seededSample } from '../../test/support/search-cases.ts';
import { root } from '../setup/project-paths.ts';
import { baseline, median } from './search-baseline.ts';
import type { Timing } from './search-worker.ts';
import { digits, printTable } from './statistics.ts';

/** Durations in seconds. A search that did not reach the expected result has an infinite duration. */
interface Pair {
  readonly before: number;
  readonly now: number;
}

const targets = { firstFailure: 1, completeSearch: 2 };

/**
 * Prints each measurement as it arrives, followed by the ratios.
 * @param old the folder of the built baseline
 * @param sampleSize the number of wrong solutions per lab
 * @returns whether every target was met
 */
export function compareTimes(old: string, labs: readonly Lab[], sampleSize: number, seed: string): boolean {
  console.log(`${availableParallelism()} cores; sample seed ${seed}`);
  const order = [old, root];
  const measurePair = (lab: Lab, answer: Answer): Pair => {
    order.reverse();
    const [first = 0, second = 0] = order.map((checkout) => measure(checkout, old, lab, answer));
    return order[0] === old ? { before: first, now: second } : { before: second, now: first };
  };
  const failures: Pair[] = [];
  const rows: (Pair & { readonly name: string; readonly target: number })[] = [];
  for (const lab of labs) {
    const folder = join(old, 'src', 'labs', lab.id, 'answers', 'searched');
    const shared = searchedAnswersOf(lab).filter(({ file }) => existsSync(join(folder, basename(file))));
    for (const answer of seededSample(shared, sampleSize, seed, ({ id }) => `${lab.id} ${id}`)) {
      failures.push(measurePair(lab, answer));
    }
    const pair = measurePair(lab, { id: 'solution', kind: 'right', file: join(labsFolder, lab.exercise.solution) });
    rows.push({ name: `Complete search, ${lab.id}`, target: targets.completeSearch, ...pair });
  }
  if (failures.length > 0) {
    rows.push({
      name: `First failure, median of ${failures.length}`,
      target: targets.firstFailure,
      before: median(failures.map(({ before }) => before)),
      now: median(failures.map(({ now }) => now)),
    });
  }
  const ratioOf = ({ before, now }: Pair): number => (Number.isFinite(before) ? now / before : Number.NaN);
  printTable(
    ['Seconds', baseline, 'Current', 'Ratio', 'Target'],
    rows.map((row) => [
      row.name,
      digits(row.before, 1),
      digits(row.now, 1),
      digits(ratioOf(row), 2),
      `≤ ${row.target} ${ratioOf(row) <= row.target ? '✓' : '✗'}`,
    ]),
  );
  const missed = (version: keyof Pair): number => failures.filter((pair) => !Number.isFinite(pair[version])).length;
  console.log(`Wrong solutions missed: ${missed('before')} by ${baseline}, ${missed('now')} by the current version`);
  return missed('now') === 0 && rows.every((row) => ratioOf(row) <= row.target);
}

/** Searches in a new process with new servers. Both versions test the same file. */
function measure(checkout: string, scratch: string, lab: Lab, answer: Answer): number {
  const file = join(scratch, 'exercise.ts');
  writeFileSync(file, sourceOf(lab, answer.file));
  const args = [join(import.meta.dirname, 'search-worker.ts'), checkout, lab.id, file, join(scratch, 'histories')];
  const env = { ...process.env, DISTRIBUTED_LAB_CLIENTS: 'built' };
  const output = execFileSync(process.execPath, args, { cwd: checkout, env, encoding: 'utf8' });
  const { found, finished, runs, seconds }: Timing = JSON.parse(output);
  const outcome = found ? 'failed' : finished ? 'passed' : 'incomplete';
  const isExpected = outcome === (answer.kind === 'wrong' ? 'failed' : 'passed');
  const subject = `${(checkout === root ? 'current' : baseline).padEnd(8)} ${lab.id} ${answer.id}`;
  console.log(`${isExpected ? '✓' : '✗'} ${subject}: ${outcome} after ${runs} runs in ${digits(seconds, 1)} s`);
  return isExpected ? seconds : Number.POSITIVE_INFINITY;
}
