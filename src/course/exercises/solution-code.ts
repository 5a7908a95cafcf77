/**
 * Reads a solution in Go, Java or Python. The lines between the comments `// hint 2` and `// end hint 2` replace the
 * TypeScript example in the guide's second hint.
 */
import type { Language } from '../../common/text/text.ts';
import { commentsIn } from './comment-language.ts';

const marker = /^\s*(?:\/\/|#) (end )?hint (\d+)$/;

/** Returns the solution as the learner sees it: without hint markers, and with comments in one language. */
export function solutionCode(source: string, language: Language, file: string): string {
  const lines = commentsIn(source, language, file).split('\n');
  return lines.filter((line) => !marker.test(line)).join('\n');
}

/** Returns the code for a hint, or undefined if the solution marks none. Hints are numbered from 1. */
export function hintCode(source: string, hint: number, language: Language, file: string): string | undefined {
  const regions: string[][] = [];
  let open: string[] | undefined;
  for (const line of commentsIn(source, language, file).split('\n')) {
    const [, isEnd, number] = marker.exec(line) ?? [];
    if (number === undefined) open?.push(line);
    else if (Number(number) === hint) {
      open = isEnd ? undefined : [];
      if (open) regions.push(open);
    }
  }
  return regions.length > 0 ? regions.map(dedented).join('\n\n') : undefined;
}

function dedented(lines: readonly string[]): string {
  const spaced = lines.map((line) => line.replace(/^\t+/, (tabs) => '    '.repeat(tabs.length)));
  const indent = Math.min(...spaced.filter((line) => line.trim() !== '').map((line) => line.search(/\S/)));
  return spaced
    .map((line) => line.slice(indent))
    .join('\n')
    .replace(/^\n+|\n+$/g, '');
}
