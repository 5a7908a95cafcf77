/**
 * Redacts, escapes and prints all `dlab` output. Results go to stdout, and progress, warnings and errors go to stderr.
 * Callers pass each line separately, so a line break in user-supplied text can never start a new output line.
 */

import { wrap } from '../../common/platform/wrap-text.ts';
import { printable, printableLines } from '../../common/redaction/control-characters.ts';
import { processRedactor, redact } from '../../common/redaction/process-secrets.ts';
import { type Text, text } from '../../common/text/text.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import type { Failure } from './errors-and-exit-codes.ts';

/**
 * A line of output. A `verbatim` line is escaped but not redacted. Use it for a path or address that the user needs to
 * open.
 */
export type Line = string | { readonly verbatim: string };

/** Minimum interval between progress updates when the output is not a terminal. */
const updateIntervalMs = 3000;
/** JSON fields that contain paths. These fields are not redacted, because scripts need to open the files. */
const pathFields = ['file', 'history', 'page', 'path', 'folder', 'junit', 'test'];

let mode = { json: false, progress: false };
/** The lines that a terminal shows above the progress, and the number of rows that both take up. */
let pinned: readonly Line[] = [];
let shownRows = 0;
let lastUpdateAt = Number.NEGATIVE_INFINITY;
let delayedUpdate: NodeJS.Timeout | undefined;

export function openOutput(chosen: typeof mode): void {
  mode = chosen;
  // Node would print its warnings as plain text, which is not valid JSON Lines. Deprecations concern only developers.
  process.removeAllListeners('warning').on('warning', ({ name, message }) => {
    if (name !== 'DeprecationWarning') warn(text(message, message));
  });
  for (const stream of [process.stdout, process.stderr]) {
    // A closed pipe (`dlab list | head`) or terminal is not a failure, and must not prevent cleanup.
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error;
    });
  }
}

export function verbatim(content: string | undefined): Line | undefined {
  return content === undefined ? undefined : { verbatim: content };
}

/** Indents a result's detail lines, skipping any that are undefined. */
export function indented(...lines: readonly (Line | undefined)[]): Line[] {
  return lines
    .filter((line) => line !== undefined)
    .map((line) => (typeof line === 'string' ? `    ${line}` : { verbatim: `    ${line.verbatim}` }));
}

export function formatLine(line: Line): string {
  return printable(typeof line === 'string' ? redact(line) : line.verbatim);
}

export function formatLines(lines: readonly Line[]): string {
  return lines.map((line) => `${formatLine(line)}\n`).join('');
}

/** @param keptFields fields to leave unredacted, in addition to those that hold paths */
export function formatJson(value: object, keptFields: readonly string[] = []): string {
  return `${printable(JSON.stringify(processRedactor().json(value, [...pathFields, ...keptFields])))}\n`;
}

/** Formats a message for stderr as text or JSON. */
export function formatMessage(type: 'progress' | 'notice' | 'warning', message: Text): string {
  return mode.json ? formatJson({ type, message: message[language] }) : formatLines([message[language]]);
}

function write(stream: NodeJS.WriteStream, formatted: string): void {
  progress.clear();
  stream.write(formatted);
  if (pinned.length > 0) redraw('');
}

export function printLines(lines: readonly Line[]): void {
  write(process.stdout, formatLines(lines));
}

export function printJson(value: object): void {
  write(process.stdout, formatJson(value, ['client']));
}

export function printResult(json: object, lines: readonly Line[]): void {
  if (mode.json) printJson(json);
  else printLines(lines);
}

export function warn(message: Text): void {
  write(process.stderr, formatMessage('warning', message));
}

export function printFailure(failure: Failure): void {
  // Compiler output and stack traces keep their line breaks. The prefix prevents their lines from being mistaken for
  // verdicts.
  const blocks = [failure.message, failure.next, failure.stack].map((part) =>
    part ? `${printableLines(redact(part)).replaceAll('\n', '\n  | ')}\n` : '',
  );
  const subject = failure.scenario ?? failure.lab;
  const heading = formatLines(subject === undefined ? [] : [`! ${subject}`]);
  write(process.stderr, mode.json ? formatJson({ type: 'error', ...failure }) : heading + blocks.join(''));
}

function canRedraw(): boolean {
  return process.stderr.isTTY && process.env['TERM'] !== 'dumb' && !mode.json;
}

const erasure = (): string => (shownRows > 1 ? `\x1b[${shownRows - 1}A\r\x1b[J` : '\r\x1b[K');

/** Rows that have scrolled out of view could not be erased, so the pinned lines are cut to the terminal's height. */
function redraw(status: string): void {
  const { columns, rows: height } = process.stderr;
  const rowsOf = (line: Line): string[] => wrap(formatLine(line).slice(0, 1000), Math.max(2, (columns || 80) - 1));
  const rows = [...pinned.flatMap(rowsOf).slice(0, (height || 24) - 1), rowsOf(status)[0]];
  process.stderr.write(erasure() + rows.join('\n'));
  shownRows = rows.length;
}

/** Progress output. In a terminal, it is redrawn. Otherwise, lines are appended. */
export const progress = {
  /** Reports the start of a phase, without throttling. */
  step(message: Text): void {
    if (!mode.progress) return;
    lastUpdateAt = performance.now();
    if (canRedraw()) redraw(message[language]);
    else write(process.stderr, formatMessage('progress', message));
  },

  /** Shows lines at once. A terminal keeps them above the progress until the next call. */
  pin(lines: readonly Line[]): void {
    if (!mode.progress) return;
    pinned = canRedraw() ? lines : [];
    write(process.stderr, canRedraw() ? '' : formatLines(lines));
  },

  /** Reports a frequent update. Outside a terminal, only the latest update in each interval is printed. */
  update(message: Text): void {
    clearTimeout(delayedUpdate);
    const waitMs = canRedraw() ? 0 : lastUpdateAt + updateIntervalMs - performance.now();
    if (waitMs > 0) delayedUpdate = setTimeout(progress.step, waitMs, message).unref();
    else progress.step(message);
  },

  clear(): void {
    clearTimeout(delayedUpdate);
    if (shownRows > 0) process.stderr.write(erasure());
    shownRows = 0;
  },
};
