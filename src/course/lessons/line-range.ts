/** Finds lines by their text, so that a lesson holds no line numbers. */
import { badLesson } from './lesson-file.ts';

const comment = /^\s*(\/\/|\/\*|\* |\*\/|#)/;

/**
 * Selects lines by parts of their text: `[line]`, `[first, last]` or `[context, first, last]`. The first part must occur
 * in exactly one line of code, and each later part is searched from there.
 * @returns the numbers of the first and last lines
 * @throws HumanError 'bad-guide' if a part is missing or ambiguous.
 */
export function rangeOf(source: string, parts: readonly string[], file: string): [number, number] {
  const lines = source.split(/\r?\n/);
  const found: number[] = [];
  for (const part of parts) {
    const from = found.at(-1) ?? 0;
    const matches = lines.flatMap((line, i) => (i >= from && !comment.test(line) && line.includes(part) ? i : []));
    if (matches[0] === undefined || (found.length === 0 && matches.length > 1)) {
      throw badLesson(
        `${file}: '${part}' matches ${matches.length} lines instead of one`,
        `${file}：'${part}' 应匹配一行，实际匹配了 ${matches.length} 行`,
      );
    }
    found.push(matches[0]);
  }
  const last = found.at(-1) ?? 0;
  return [(found.at(-2) ?? last) + 1, last + 1];
}
