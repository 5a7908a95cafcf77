/** Measures and wraps text by its width in columns. */

/** Returns the display width. Characters from the CJK blocks onward count as two columns. */
export function widthOf(part: string): number {
  return part.length + (part.match(/[\u2e80-\ud7ff\uf900-\uffef]/g)?.length ?? 0);
}

/** Breaks a line into rows, at spaces or between Chinese characters. wrap-ansi would prefer a distant space. */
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
