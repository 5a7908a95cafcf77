/** Grades solutions one at a time. The solutions of a lab share its servers. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { parseArgs } from 'node:util';
import { HumanError } from '../../src/common/text/errors.ts';
import type { Lab } from '../../src/course/lab.ts';
import { withLabs } from '../../test/support/labs/with-labs.ts';
import type { SearchCase } from '../../test/support/search/search-cases.ts';
import { countArgument } from '../usage.ts';
import { type GradeOptions, gradeSolution } from './grade-solution.ts';
import { appendResult, categoryOf, isExpected, type Result, readResults } from './results.ts';

export interface Submission extends SearchCase {
  readonly lab: Lab;
}

/** The command-line options that `grade` and `mutate` share. */
export const batchOptions = {
  out: { type: 'string' },
  'search-only': { type: 'boolean', default: false },
  confirm: { type: 'boolean', default: false },
  seed: { type: 'string', default: '1' },
  seconds: { type: 'string' },
  // The CLI's formatters read this option from the command line. The npm scripts set it to English.
  locale: { type: 'string' },
} as const;

type BatchArguments = ReturnType<typeof parseArgs<{ options: typeof batchOptions }>>['values'];

/** Prints each result as it arrives and appends it to `out`. Results that are already in `out` are reused. */
export async function gradeBatch(
  submissions: readonly Submission[],
  { out, ...values }: BatchArguments,
): Promise<Result[]> {
  const options: GradeOptions = {
    searchOnly: values['search-only'],
    confirm: values.confirm,
    seed: Number(values.seed),
    seconds: values.seconds === undefined ? undefined : countArgument(values.seconds, 'grade|mutate -- --seconds <n>'),
  };
  const stored = out ? readResults(out) : new Map<string, Result>();
  const keyed = submissions.map((submission) => ({ ...submission, key: keyOf(submission, options) }));
  const results = keyed.flatMap(({ key }) => stored.get(key) ?? []);
  if (results.length > 0) console.log(`Resuming: ${out} already has ${results.length} of ${keyed.length} results.`);
  const remaining = keyed.filter(({ key }) => !stored.has(key));
  for (const [lab, group] of Map.groupBy(remaining, ({ lab }) => lab)) {
    await withLabs([lab], async (context) => {
      for (const submission of group) {
        // Opening the lab again restarts any server that the previous solution crashed.
        await context.session.open(lab.id, context.signal, () => {});
        const began = performance.now();
        const grade = await gradeSolution(context, lab, submission, options);
        const seconds = Math.round((performance.now() - began) / 100) / 10;
        const complete = grade.verdict === 'passed' || grade.verdict === 'failed';
        const result = { ...submission, lab: lab.id, options, complete, seconds, ...grade };
        if (out) appendResult(out, result);
        results.push(result);
        console.log(`[${results.length}/${keyed.length}] ${formatResult(result)}`);
      }
    }).catch(exitWithMessage);
  }
  return results;
}

/** Reports an expected error, such as an interruption, without a stack trace. */
function exitWithMessage(error: unknown): never {
  if (!(error instanceof HumanError)) throw error;
  console.error(error.message);
  process.exit(2);
}

function keyOf({ lab, id, file }: Submission, options: GradeOptions): string {
  return hash('sha256', JSON.stringify([lab.id, id, file && readFileSync(file, 'utf8'), options])).slice(0, 16);
}

/** Formats a heading and the start of the report. The results file has the full report. */
function formatResult(result: Result): string {
  const { lab, id, caughtBy, finding, runs, seconds, report, inconclusive } = result;
  const outcome = categoryOf(result) + (caughtBy ? ` by ${caughtBy} (${finding})` : '');
  const heading = `${isExpected(result) ? '✓' : '✗'} ${lab} ${id}: ${outcome}; ${runs} runs in ${seconds} s`;
  const notes = [...new Set(inconclusive)].map((note) => `Inconclusive: ${note}`);
  return [heading, ...report.split('\n', caughtBy ? 6 : 1), ...notes].join('\n    ');
}
