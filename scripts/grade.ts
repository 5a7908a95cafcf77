/**
 * `npm run grade` grades a batch of solutions that are labeled wrong or right, and exits with code 1 if any result
 * differs from its label. See docs/internals/testing.md for the options.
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
