/** Collects a command's results, so that its output, JUnit report and exit code always agree. */
import { mkdirSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { replaceFile } from '../../common/platform/files/write-atomically.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { CommandName } from '../arguments/command-definitions.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { failureOf } from './errors-and-exit-codes.ts';
import { junitXml, type TestCase } from './junit-xml.ts';
import { printResult } from './output.ts';

export interface Result extends TestCase {
  /**
   * The object to print when `--json` is given. If this field is omitted, the result is not printed in any output mode.
   */
  readonly json?: object;
  /** Why the result is not a pass, for a table of results. Default: `message`. */
  readonly reason?: string | undefined;
  /** The exit code for an error that did not end the command. Default: 1. */
  readonly exitCode?: number;
}

export type Report = (result: Result) => void;

/**
 * Runs `work` and resolves with the exit code, which is 0 only if every result is a pass or a known failure. A placeholder error is written
 * to the JUnit report before `work` starts. If the process is killed, the report therefore shows an error instead of a
 * stale or passing result. Errors from `work` are rethrown.
 * @throws HumanError 'wrong-use' if the report cannot be written.
 */
export async function collectResults(
  command: CommandName,
  junitFile: string | undefined,
  work: (report: Report) => Promise<void>,
): Promise<number> {
  const name = `dlab ${command}`;
  const cases: Result[] = [];
  const enqueue = serialQueue();
  const save = async (error?: string): Promise<void> => {
    if (junitFile === undefined) return;
    const last: TestCase[] = error === undefined ? [] : [{ suite: 'dlab', name, status: 'undecided', message: error }];
    await enqueue(() => writeReport(junitFile, junitXml(name, [...cases, ...last])));
  };
  const unfinished = text('The command did not finish.', '命令没有运行完。')[language];
  await save(unfinished);
  try {
    await work(({ json, ...testCase }) => {
      if (json) printResult({ result: testCase.status, known: testCase.isKnown, ...json }, testCase.lines ?? []);
      cases.push(testCase);
      // The last save reports a failure that persists.
      save(unfinished).catch(() => {});
    });
  } catch (error) {
    const { message, next = '' } = failureOf(error, command);
    await save(`${message} ${next}`.trimEnd());
    throw error;
  }
  await save();
  const others = cases.filter(({ status, isKnown }) => status !== 'passed' && !isKnown);
  return Math.max(0, ...others.map(({ exitCode = 1 }) => exitCode));
}

async function writeReport(file: string, xml: string): Promise<void> {
  const next = text(
    'Set --junit to a different file in a writable folder.',
    '请为 --junit 指定其他文件名，所在文件夹必须可写。',
  );
  try {
    const existing = statSync(file, { throwIfNoEntry: false });
    // Refuse to overwrite anything but a JUnit report, in case the user passed a source file or history by mistake.
    if (existing && (!existing.isFile() || !/^\s*($|(<\?xml[^>]*>\s*)?<testsuite)/.test(readFileSync(file, 'utf8')))) {
      throw usageError(
        text(`'${file}' exists and is not a JUnit report.`, `'${file}' 已存在，且不是 JUnit 报告。`),
        next,
      );
    }
    mkdirSync(dirname(file), { recursive: true });
    await replaceFile(file, xml);
  } catch (error) {
    if (error instanceof HumanError) throw error;
    const { code } = error as NodeJS.ErrnoException;
    throw usageError(
      text(`Cannot write the report to '${file}' (${code}).`, `无法将报告写入 '${file}'（${code}）。`),
      next,
    );
  }
}
