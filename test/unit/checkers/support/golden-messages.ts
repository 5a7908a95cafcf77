/** What a judge has found, by its name. Its words are compared with `golden-messages.txt`, which has them test by test. */
import { join } from 'node:path';
import type { CheckResult } from '../../../../src/checkers/core/check-result.ts';
import { golden, keepGolden, sameAsGolden, wordsOf } from '../../../support/golden.ts';

const file = join(import.meta.dirname, 'golden-messages.txt');
/** By the title of a test: the words of each judgement that it asks for. */
const known = new Map(
  golden(file)
    .split(/^# /m)
    .map((section) => {
      const [title = '', ...all] = section.trimEnd().split('\n\n');
      return [title, all];
    }),
);
const told = new Map<string, string[]>();
let title = '';

beforeEach(function () {
  title = this.currentTest?.fullTitle() ?? '';
});

after(() => keepGolden(file, [...told].map(([test, all]) => `# ${test}\n\n${all.join('\n\n')}\n\n`).join('')));

/** The name of what was found. */
export function verdictName(result: CheckResult): string {
  return withoutMessages(result).name;
}

/** A judgement without its words. */
export function withoutMessages({ sentence, cause, ...result }: CheckResult): Omit<CheckResult, 'sentence' | 'cause'> {
  const before = told.get(title) ?? [];
  const words = wordsOf({ sentence, ...(cause ? { cause } : {}) }).trimEnd();
  told.set(title, [...before, words]);
  sameAsGolden(file, words, known.get(title)?.[before.length] ?? '');
  return result;
}
