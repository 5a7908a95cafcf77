/** Builds the rows of a summary's table of values. */

import type { ComparedValue } from '../../../common/protocol/run-summary.ts';
import { formatMoney } from '../../../common/text/money.ts';
import { type Text, text } from '../../../common/text/text.ts';

/** Strings and numbers are shown unchanged in both languages. */
export type Cell = Text | string | number;

/** The value of something that does not exist. */
export const none: Text = text('none', '无');

function cellText(cell: Cell): Text {
  return typeof cell === 'object' ? cell : text(String(cell), String(cell));
}

/**
 * @param wrong needed if `expected` describes several acceptable values, as in 'at most 1', or if two `Text` objects can
 * stand for the same value. By default, a `Text` equals only itself.
 */
export function compared(label: Cell, before: Cell, after: Cell, expected: Cell, wrong?: boolean): ComparedValue {
  return {
    label: cellText(label),
    before: cellText(before),
    after: cellText(after),
    expected: cellText(expected),
    wrong: wrong ?? (typeof after === 'object' ? after !== expected : String(after) !== String(expected)),
  };
}

/** Compares amounts in cents. */
export function moneyRow(label: Text, before: number, after: number, expected: number): ComparedValue {
  return compared(label, formatMoney(before), formatMoney(after), formatMoney(expected));
}
