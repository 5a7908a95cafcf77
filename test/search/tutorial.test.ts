/**
 * Follows the tutorial against a real Redis server. A `ts` block replaces the exercise, a `diff` block edits it, and a
 * `console` block contains a command and its output. `console exit=1` declares a nonzero exit code.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { itInFullSuite, quickSubset } from '../support/full-suite.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { applyDiff, type Command, type Locale, pages, readSteps, type Step } from '../support/tutorial.ts';

const root = join(import.meta.dirname, '../..');
const exercise = '.distributed-lab/redis-lock.ts';

/**
 * Masks timings, counts and seeds, but not line numbers. Fault search output varies further, because any client can
 * acquire the lock first and several faults expose the same race. For that output, this function also masks client
 * names and keeps only the first sentence of the line.
 */
function normalize(line: string, isSearch: boolean): string {
  const masked = line.trim().replace(/(?<![\w:-])\d+(\.\d+)?( m?s\b)?/g, '#');
  return isSearch ? masked.replace(/\b[ABC]\b/g, 'client').replace(/(\. |[。：]).*/, '') : masked;
}

/**
 * Returns the first line of the tutorial's expected output that is missing from `stdout` or is out of order. In the
 * expected output, `…` matches any text.
 */
function firstMissingLine({ args, output }: Command, stdout: string): string | undefined {
  const isSearch = args[0] === 'break';
  let remaining = stdout.split('\n').map((line) => normalize(line, isSearch));
  for (const line of output.filter((each) => each.trim() !== '…')) {
    const pattern = new RegExp(`^${normalize(line, isSearch).split('…').map(RegExp.escape).join('.*')}$`);
    const index = remaining.findIndex((printed) => pattern.test(printed));
    if (index < 0) return line;
    remaining = remaining.slice(index + 1);
  }
  return undefined;
}

describe('the tutorial', function () {
  this.timeout(900_000);
  const folder = scratchFolder();

  async function checkCommand(command: Command, locale: Locale): Promise<void> {
    // Choose time limits that make the results independent of machine speed. `dlab break` stops when it finds the bug,
    // so its limit can be generous. `dlab run --places` tests every injection point regardless of the limit, so a short
    // limit skips only the random fault schedules.
    const search = { seconds: command.args[0] === 'break' ? 3600 : 1 };
    const settings = await folder.write('settings.json', JSON.stringify({ runtime: 'processes', search }));
    const args = [join(root, 'bin/dlab.mjs'), ...command.args, '--locale', locale];
    if (command.args[0] !== 'exercise') args.push('--settings', settings);
    const options = { cwd: folder.path('.'), encoding: 'utf8', timeout: 360_000 } as const;

    const { status, stdout, stderr } = spawnSync(process.execPath, args, options);
    const transcript = `$ dlab ${command.args.join(' ')}\n${stdout}${stderr}`;
    assert.equal(status, command.exitCode, transcript);
    const missing = firstMissingLine(command, stdout);
    assert.equal(missing, undefined, `This line of ${pages[locale]} was not printed: ${missing}\n${transcript}`);
  }

  async function follow(locale: Locale): Promise<void> {
    const steps = readSteps(locale);
    assert.deepEqual(new Set(steps.map(({ kind }) => kind)), new Set(['console', 'ts', 'diff']));
    for (const step of quickSubset(
      steps,
      (one) => !(one.kind === 'console' && (one.args[0] === 'break' || one.args.includes('--places'))),
    )) {
      if (step.kind === 'console') await checkCommand(step, locale);
      else if (step.kind === 'ts') await folder.write(exercise, step.code);
      else await folder.write(exercise, applyDiff(readFileSync(folder.path(exercise), 'utf8'), step.code));
    }
  }

  it('has the same commands, exit codes and code in both languages', () => {
    const withoutOutput = (step: Step): object => ({ ...step, output: [] });
    assert.deepEqual(readSteps('zh-cn').map(withoutOutput), readSteps('en').map(withoutOutput));
  });

  it('produces the output shown on the English page', () => follow('en'));

  itInFullSuite('produces the output shown on the Chinese page', () => follow('zh-cn'));
});
