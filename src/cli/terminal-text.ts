/** Prepares users' text for a terminal. */

/** Escapes control characters, line separators and bidirectional overrides. The escapes are also valid in JSON strings. */
export function printable(raw: string): string {
  return raw.replace(
    /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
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

/** Hides arguments that look like URLs with credentials wherever an error message quotes them. */
export function withoutCredentials(message: string, args: readonly string[]): string {
  return args
    .map((arg) => arg.replace(/^--[\w-]+=/, ''))
    .filter((arg) => /:(\/\/.*|[^\\]*)@|password=/is.test(arg))
    .flatMap((arg) => [arg, printable(arg)])
    .reduce((safe, arg) => safe.replaceAll(arg, '<url>'), message);
}
