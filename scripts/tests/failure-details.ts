/** Lets an `afterEach` hook add context to a failed test's entry in the failure summary. */
import type Mocha from 'mocha';

export const detailsEvent: string = 'failure details';

const maxLineLength = 300;

export function addFailureDetails(test: Mocha.Test, heading: string, lines: readonly string[]): void {
  test.emit(detailsEvent, [`${heading}:`, ...lines.map((line) => `  ${line.slice(0, maxLineLength)}`)].join('\n'));
}
