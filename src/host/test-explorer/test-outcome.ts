/** What a verdict is in the words of the Test Explorer. Pure; `scene-tests.ts` gives it to VS Code. */
import { isAbsolute } from 'node:path';
import type { LogLine, SourceLine, Verdict } from '../../protocol/history.ts';
import type { Language, Text } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';
import { printable } from '../../redaction/control-characters.ts';
import { redact } from '../../redaction/process-secrets.ts';

export interface TestOutcome {
  /** skipped: the run was stopped, and says nothing. */
  readonly state: 'passed' | 'failed' | 'errored' | 'skipped';
  /** The sentence, and how it came about. */
  readonly message: Text;
  /** In the learner's own code. */
  readonly line?: SourceLine;
}

const states = { holds: 'passed', violated: 'failed', unknown: 'errored', aborted: 'errored' } as const;

export function testOutcome({ outcome, reason, sentence, cause, line, expected }: Verdict): TestOutcome {
  // A scene that no code can hold in has shown what it is there to show.
  const shown = outcome === 'violated' && expected;
  const state = outcome === 'aborted' && reason === 'cancelled' ? 'skipped' : shown ? 'passed' : states[outcome];
  const message = cause ? text(`${sentence.en}\n${cause.en}`, `${sentence['zh-cn']}\n${cause['zh-cn']}`) : sentence;
  return { state, message, ...(line && isAbsolute(line.file) ? { line } : {}) };
}

/** Tabs indent Java stack traces, and a program on Windows ends its lines with a carriage return. */
function terminalLine(line: string): string {
  return printable(redact(line).replace(/\r$/, '').replaceAll('\t', '    '));
}

/** What a run has to say, as the terminal of test results takes it. */
export function outputOf(
  title: string,
  output: readonly LogLine[],
  { message }: TestOutcome,
  language: Language,
): string {
  const lines = [...output.map(({ of, text: words }) => `  ${of}: ${words}`), ...message[language].split('\n')];
  return `${[title, ...lines].map(terminalLine).join('\r\n')}\r\n`;
}
