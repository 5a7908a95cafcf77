/** Extracts the errors from a compiler's output. */
import type { CompileProblem } from '../../common/text/errors.ts';

const errorLine = /^(.+?\.(?:go|java|py)):([1-9]\d{0,8}):(?:\d+:)? (?:error: )?(.+)$/i;
/** Go reports download errors at the import statement, in the same format as compile errors. */
const notAnError = /^warning|@v\d|dial tcp|reading http/;
/** Matches the lines on which javac and Go name the missing symbol or the mismatched types. */
const detailLine = /^(?:(?:symbol|required|found|reason):|have \(|want \()/;
const maxProblems = 100;

/**
 * Parses errors in the format `file:line: message` or `file:line:column: message`. Paths are returned as printed.
 * @param output trimmed lines
 */
export function compileProblems(output: readonly string[]): CompileProblem[] {
  const problems: { file: string; line: number; message: string }[] = [];
  let current: (typeof problems)[number] | undefined;
  for (const printed of output) {
    const [, file, line, message] = errorLine.exec(printed) ?? [];
    if (file && message) {
      current = notAnError.test(message) ? undefined : { file, line: Number(line), message };
      if (current) problems.push(current);
    } else if (current && detailLine.test(printed)) {
      const detail = printed.replace(/\s+/g, ' ');
      current.message += detail.startsWith('symbol:') ? detail.slice('symbol'.length) : `; ${detail}`;
    }
  }
  return problems.slice(0, maxProblems);
}
