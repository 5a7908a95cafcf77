/**
 * Compares verdict messages with `golden-messages.txt`, which has one section per test. The tests themselves only need
 * to check verdict names.
 */
import { join } from 'node:path';
import type { CheckResult } from '../../../../../src/engine/checkers/core/check-result.ts';
import { golden, keepGolden, sameAsGolden, wordsOf } from '../../../../support/golden.ts';

const file = join(import.meta.dirname, 'golden-messages.txt');
/** The expected messages by test title, in the order that the test checks its results. */
const expected = new Map(
  golden(file)
    .split(/^# /m)
    .map((section) => {
      const [title = '', ...all] = section.trimEnd().split('\n\n');
      return [title, all];
    }),
);
const actual = new Map<string, string[]>();
let title = '';

beforeEach(function () {
  title = this.currentTest?.fullTitle() ?? '';
});

after(() => keepGolden(file, [...actual].map(([test, all]) => `# ${test}\n\n${all.join('\n\n')}\n\n`).join('')));

/** Compares a result's messages with the golden file and returns the verdict name. */
export function verdictName(result: CheckResult): string {
  return withoutMessages(result).name;
}

/** Compares a result's messages with the golden file and returns the remaining fields. */
export function withoutMessages({ sentence, cause, ...result }: CheckResult): Omit<CheckResult, 'sentence' | 'cause'> {
  const before = actual.get(title) ?? [];
  const messages = wordsOf({ sentence, ...(cause ? { cause } : {}) }).trimEnd();
  actual.set(title, [...before, messages]);
  sameAsGolden(file, messages, expected.get(title)?.[before.length] ?? '');
  return result;
}
