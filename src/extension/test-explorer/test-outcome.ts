/** Converts verdicts to Test Explorer outcomes. */
import { isAbsolute } from 'node:path';
import { failureRemains } from '../../common/course/exercise-results.ts';
import type { AppReplayResult } from '../../common/protocol/app/results.ts';
import type { LogLine, SourceLine, Verdict } from '../../common/protocol/history.ts';
import { printable } from '../../common/redaction/control-characters.ts';
import { redact } from '../../common/redaction/process-secrets.ts';
import { joinTexts, type Language, type Text } from '../../common/text/text.ts';
import { stackText } from '../../common/verdicts/call-stack.ts';
import { knownLabel, reviewNotice, statementLine } from '../../common/verdicts/finding-text.ts';
import { detailLines, headlineOf } from '../../common/verdicts/headline.ts';
import { isFailure, isInconclusiveFromLoad, isUntested, loadCaveat } from '../../common/verdicts/scene-evidence.ts';
import { resultLabels } from '../../common/verdicts/three-results.ts';

export interface TestOutcome {
  /** An undecided result is `errored`, because the Test Explorer shows a group with skipped tests as passed. */
  readonly state: 'passed' | 'failed' | 'errored';
  /** The verdict's headline and its details. */
  readonly message: Text;
  /** The line in the learner's code that the verdict points to. */
  readonly line?: SourceLine;
}

/** A known failure is `skipped`, so that it neither fails its group nor counts as passed. */
type RegressionOutcome = Omit<TestOutcome, 'state'> & { readonly state: TestOutcome['state'] | 'skipped' };

export function undecided(reason: Text | string): Text {
  return joinTexts([resultLabels.undecided, reason], ' · ');
}

/** @param failedBefore whether the same code has already failed the scene */
export function testOutcome(verdict: Verdict, failedBefore = false): TestOutcome {
  const { outcome, line, expected, incomplete } = verdict;
  if (failedBefore && outcome === 'holds') return { state: 'failed', message: failureRemains };
  // Report an expected failure as a passing test, because some scenes demonstrate failures that no code can prevent.
  const expectedFailure = outcome === 'violated' && expected;
  const caveat = isInconclusiveFromLoad(verdict) ? loadCaveat : undefined;
  const isOpen = caveat !== undefined || isUntested(verdict) || verdict.finding?.proposed;
  const decided = outcome === 'holds' || expectedFailure ? 'passed' : isFailure(verdict) ? 'failed' : undefined;
  const state = (!isOpen && decided) || 'errored';
  const details = joinTexts([headlineOf(verdict), ...detailLines(verdict), incomplete?.note, caveat], '\n');
  const message = state === 'errored' ? undecided(details) : details;
  return { state, message, ...(line && isAbsolute(line.file) ? { line } : {}) };
}

/** Converts the replay of a regression test. The message includes the offending rows or output, and any notes and warnings. */
export function regressionOutcome({ verdict, warnings, notes = [], isKnown }: AppReplayResult): RegressionOutcome {
  const outcome = testOutcome({ ...verdict, expected: false });
  const { rows, output, proposed, statements = [] } = verdict.finding ?? {};
  const others = warnings.filter(({ message: { en } }) => en !== verdict.sentence.en && en !== verdict.cause?.en);
  const evidence = rows?.values.map((row) =>
    row.map((value, i) => `${rows.columns[i]} = ${value ?? 'NULL'}`).join(', '),
  );
  const lines = [
    isKnown && knownLabel,
    outcome.message,
    proposed && reviewNotice,
    ...(evidence ?? []),
    output,
    ...statements.flatMap((one) => [statementLine(one), ...stackText(one).map((frame) => `    ${frame}`)]),
    ...notes,
    ...others.map(({ message }) => message),
  ];
  return { ...outcome, state: isKnown ? 'skipped' : outcome.state, message: joinTexts(lines, '\n') };
}

/** Sanitizes an output line, expanding the tabs in Java stack traces and removing Windows carriage returns. */
function terminalLine(line: string): string {
  return printable(redact(line).replace(/\r$/, '').replaceAll('\t', '    '));
}

/** Formats a run's output and verdict for the Test Results terminal. */
export function outputOf(
  title: string,
  output: readonly LogLine[],
  { message }: Pick<TestOutcome, 'message'>,
  language: Language,
): string {
  const lines = [...output.map(({ of, text: content }) => `  ${of}: ${content}`), ...message[language].split('\n')];
  return `${[title, ...lines].map(terminalLine).join('\r\n')}\r\n`;
}
