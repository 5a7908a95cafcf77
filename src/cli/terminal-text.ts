/** Prepares users' text for a terminal. */
import { printable, printableLines } from '../redaction/printable.ts';
import { processRedactor, redact } from '../redaction/secrets.ts';

export { printable, printableLines };

/** JSON fields with a path that scripts open. */
const pathFields = ['file', 'history', 'page', 'path', 'folder', 'junit'];

/** One redacted line. Line breaks are escaped, so the text cannot imitate a line of the report. */
export function safeLine(raw: string): string {
  return printable(redact(raw));
}

/** Redacted text that may have several lines. */
export function safeText(raw: string): string {
  return printableLines(redact(raw));
}

/** Redacted JSON on one line. Fields that hold paths, and `keptFields`, are not redacted. */
export function safeJson(value: object, keptFields: readonly string[] = []): string {
  return printable(JSON.stringify(processRedactor().json(value, [...pathFields, ...keptFields])));
}

/** Characters from the CJK blocks onward count as two columns. */
export function widthOf(part: string): number {
  return part.length + (part.match(/[\u2e80-\ud7ff\uf900-\uffef]/g)?.length ?? 0);
}

/** Breaks a line into rows, at spaces where possible. */
export function wrap(line: string, columns: number): string[] {
  const indent = ' '.repeat(Math.min(line.length - line.trimStart().length + 2, Math.floor(columns / 2)));
  const words = line.match(/[!-~]+|./gsu) ?? [];
  const rows: string[] = [];
  let row = '';
  for (const word of words.flatMap((each) => (each.length > columns - indent.length ? [...each] : each))) {
    if (widthOf(row + word) <= columns) row += word;
    else {
      rows.push(row);
      row = indent + word.trimStart();
    }
  }
  return [...rows, row];
}
