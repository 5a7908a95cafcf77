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
 * in exactly one line of code, and each later part is searched from there. A comment directly above is included.
 * @throws HumanError 'bad-guide' if a part is missing or ambiguous.
 */
export function excerptOf(source: string, parts: readonly string[], file: string): Excerpt {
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
  let first = found.at(-2) ?? last;
  while (comment.test(lines[first - 1] ?? '')) first--;
  return { line: first + 1, lines: dedented(lines.slice(first, last + 1)).split('\n') };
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
