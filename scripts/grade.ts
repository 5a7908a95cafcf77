/**
 * `npm run grade` grades a batch of solutions that are labeled wrong or right, and exits with code 1 if any result
 * differs from its label.
 *
 * - `--out <file>` appends one JSON line per solution, with its verdict, full report, blamed line and history path.
 * - `--kind <list>` selects any of `wrong`, `searched`, `right`, `solution` and `reference`, separated by commas.
 * - `--search-only` skips the scenes, and the bundled samples that only a scene detects.
 * - `--seconds <n>` adds random schedules until the search has run this long. It implies `--confirm`.
 * - `--confirm` shrinks and replays each failure that the search finds, which gives the reports that learners see.
 * - `--seed <n>` sets the seed. The default is 1.
 *
 * A Go, Java or Python file is either the learner's file from an exercise project, or a single-file program that reads
 * standard input itself. On Linux, Python files run with `/usr/bin/python3`.
 */
import { parseArgs } from 'node:util';
import { errorMessage } from '../src/common/text/errors.ts';
import { labs } from '../src/labs/index.ts';
import { findSubmissions } from './grading/find-submissions.ts';
import { batchOptions, gradeBatch, type Submission } from './grading/grade-batch.ts';
import { categoryOf, formatTotals, isExpected } from './grading/results.ts';
import { exitWithUsage } from './usage.ts';

const kinds = ['wrong', 'searched', 'right', 'solution', 'reference'];
const usage = `grade -- <folder|file|lab|all>… [--kind ${kinds}] [--out file] [--search-only] [--confirm] [--seconds n] [--seed 1]`;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { ...batchOptions, kind: { type: 'string' } },
});
const selected = values.kind?.split(',');
if (selected?.some((kind) => !kinds.includes(kind)) || !/^\d+$/.test(values.seed)) exitWithUsage(usage, labs);

let submissions: Submission[] = [];
try {
  submissions = positionals
    .flatMap((argument) => findSubmissions(argument, labs, values['search-only']))
    .filter(({ id }) => selected?.includes(id.split('/')[0] ?? '') ?? true);
} catch (error) {
  console.error(errorMessage(error));
}
if (submissions.length === 0) exitWithUsage(usage, labs);

const results = await gradeBatch(submissions, values);
console.log();
for (const result of results.filter((one) => !isExpected(one))) {
  console.log(`✗ ${result.lab} ${result.id}: ${categoryOf(result)}`);
  process.exitCode = 1;
}
console.log(formatTotals(results));
