/** Positions the names and final values of rows. Text that does not fit is wrapped, never truncated. */
import { pageFonts, textWidth } from './text-width.ts';

export const lineHeight = 12;

export interface RowLabel {
  readonly lines: readonly string[];
  readonly x: number;
  /** Baseline of the first line. */
  readonly y: number;
  readonly anchor: 'start' | 'end';
}

/** Where a line may break, in order of preference: between fields, between words, and anywhere. */
const breaks = [/(?<= · )/, /(?<=[ /:,])/, /(?:)/u];

/** Splits text into lines of at most `width` pixels. */
export function wrapText(text: string, font: string, width: number): string[] {
  const fits = (line: string): boolean => textWidth(line.trimEnd(), font) <= width;
  const split = (part: string, level: number): string[] => {
    const pattern = breaks[level];
    return !pattern || fits(part) ? [part] : part.split(pattern).flatMap((piece) => split(piece, level + 1));
  };
  const lines: string[] = [];
  for (const piece of split(text, 0)) {
    if (lines.length > 0 && fits(lines.at(-1) + piece)) lines[lines.length - 1] += piece;
    else lines.push(piece);
  }
  return lines;
}

export interface LabelledBar {
  readonly name: RowLabel;
  readonly final: RowLabel;
  readonly bar: number;
  readonly bottom: number;
}

/** The timeline's width and the edges of its plot. */
export interface Columns {
  readonly width: number;
  readonly left: number;
  readonly right: number;
}

export const rowBarHeight = 14;
/** The space that each column needs in addition to its text. */
export const columnPadding = 12;
const indent = 6;

/** Places the name to the left of the bar and the final value to its right. */
export function labelsBeside(name: string, final: string, top: number, { width, left, right }: Columns): LabelledBar {
  const { font } = pageFonts();
  const names = wrapText(name, font, left - columnPadding);
  const values = wrapText(final, font, width - right - columnPadding);
  const height = Math.max(names.length, values.length) * lineHeight + 6;
  const centered = (lines: string[], x: number): RowLabel => ({
    lines,
    x,
    y: top + (height - lines.length * lineHeight) / 2 + 10,
    anchor: 'start',
  });
  return {
    name: centered(names, indent),
    final: centered(values, right + columnPadding),
    bar: top + (height - rowBarHeight) / 2,
    bottom: top + height,
  };
}

/** Places the name and the final value above the bar, for panels that are too narrow for columns. */
export function labelsAbove(name: string, final: string, top: number, { right }: Columns): LabelledBar {
  const { font } = pageFonts();
  const names = wrapText(name, font, right - indent);
  const values = wrapText(final, font, right - indent);
  const sharesLine = textWidth(name, font) + textWidth(final, font) + columnPadding < right - indent;
  const y = top + lineHeight * (sharesLine ? 1 : names.length + 1);
  const bar = y + (values.length - 1) * lineHeight + 3;
  return {
    name: { lines: names, x: indent, y: top + lineHeight, anchor: 'start' },
    final: { lines: values, x: right, y, anchor: 'end' },
    bar,
    bottom: bar + rowBarHeight,
  };
}
