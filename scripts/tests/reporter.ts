/** Extends Mocha's 'spec' reporter to append each result to a file, so that results survive if the suite is killed. */
import { appendFileSync } from 'node:fs';
import Mocha from 'mocha';
import { detailsEvent } from './failure-details.ts';
import type { ResultLine } from './tally.ts';

/** Maximum number of lines to keep for each failure. */
const maxLines = 25;

class Reporter extends Mocha.reporters.Spec {
  constructor(runner: Mocha.Runner, options: Mocha.MochaOptions & { reporterOption?: { results?: string } }) {
    super(runner, options);
    const file = options.reporterOption?.results;
    if (!file) throw new Error('the reporter needs --reporter-option results=<file>');
    const write = (line: ResultLine): void => appendFileSync(file, `${JSON.stringify(line)}\n`);
    runner.on('pass', (test) => write({ title: test.fullTitle() }));
    runner.on('fail', (test, error: Error) => {
      const title = test.fullTitle();
      write({ title, why: explained(error) });
      test.on(detailsEvent, (details: string) => write({ title, details }));
    });
    // A skipped test counts as a failure.
    runner.on('pending', (test) => write({ title: test.fullTitle(), why: 'was skipped' }));
    runner.once('end', () => write({ end: true }));
  }
}

function explained(error: Error): string {
  const lines = (error.stack ?? String(error)).split('\n').filter((line) => !line.includes('node:internal'));
  return lines.slice(0, maxLines).join('\n');
}

// biome-ignore lint/style/noDefaultExport: Mocha takes a reporter as the default export.
export default Reporter;
