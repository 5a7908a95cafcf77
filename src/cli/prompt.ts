/** Reads the user's answers from a terminal. */
import { createInterface } from 'node:readline';
import { type Text, text } from '../common/text/text.ts';
import { language } from './arguments/language-and-usage-error.ts';
import { formatLine, progress, warn } from './output/output.ts';
import { Interrupted } from './signals.ts';

/** How long to wait for the rest of a paste, in milliseconds. The shell would run any lines that are left unread. */
const pasteMs = 150;

/** CI systems often provide a terminal that nobody watches. */
export function canPrompt({ json }: { readonly json?: boolean }): boolean {
  return Boolean(process.stdin.isTTY && process.stderr.isTTY) && !json && !process.env['CI'];
}

/**
 * Reads lines until the answer is complete, the input ends or the signal is aborted.
 * @throws Interrupted if the user presses Ctrl+C.
 */
export function prompt(
  question: Text,
  { signal, isComplete }: { readonly signal?: AbortSignal; readonly isComplete?: (answer: string) => boolean } = {},
): Promise<string> {
  progress.clear();
  const label = `${formatLine(question[language])} `;
  const reader = createInterface({ input: process.stdin, output: process.stderr, prompt: label, signal });
  const lines: string[] = [];
  let closing: NodeJS.Timeout | undefined;
  return new Promise((resolve, reject) => {
    reader.on('line', (line) => {
      lines.push(line);
      reader.setPrompt('');
      clearTimeout(closing);
      if (isComplete?.(lines.join('\n')) ?? true) closing = setTimeout(() => reader.close(), pasteMs);
    });
    reader.on('SIGINT', () => {
      reject(new Interrupted('SIGINT'));
      reader.close();
    });
    reader.on('close', () => {
      if (lines.length === 0) warn(text('', ''));
      resolve(lines.join('\n'));
    });
    reader.prompt();
  });
}

/** An empty line is not an answer, because it may have been typed during a long build. */
export async function promptToContinue(signal: AbortSignal): Promise<boolean> {
  const answer = await prompt(text('Continue? [y/n]', '是否继续？[y/n]'), {
    signal,
    isComplete: (typed) => /\S/.test(typed),
  });
  return /^(?:y|yes|是)$/i.test(answer.trim());
}
