/** Cuts the diff of a fix out of the files that the lab runs, so that a lesson holds no copy of the code. */
import { diffArrays } from 'diff';
import type { Hunk } from '../../common/protocol/lab-lesson.ts';
import { dedented } from '../exercises/solution-code.ts';
import { badLesson } from './lesson-file.ts';

export interface Excerpt {
  /** The number of the first line. */
  readonly line: number;
  readonly lines: readonly string[];
}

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

/** Returns the lines that {@link rangeOf} selects, with any comment directly above them. */
export function excerptOf(source: string, parts: readonly string[], file: string): Excerpt {
  const lines = source.split(/\r?\n/);
  let [line, last] = rangeOf(source, parts, file);
  while (comment.test(lines[line - 2] ?? '')) line--;
  return { line, lines: dedented(lines.slice(line - 1, last)).split('\n') };
}

/** Compares two excerpts, ignoring indentation and removed comments. */
export function hunkOf(before: Excerpt | undefined, after: Excerpt): Hunk {
  const changes = diffArrays([...(before?.lines ?? [])], [...after.lines], {
    comparator: (a, b) => a.trim() === b.trim(),
  });
  const lines = changes.flatMap(({ added, removed, value }) =>
    removed
      ? value.filter((line) => !comment.test(line)).map((line) => `-${line}`)
      : value.map((line) => `${added ? '+' : ' '}${line}`),
  );
  return { line: after.line, lines };
}
