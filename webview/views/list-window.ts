/** Of a long list in order of time, the part that the playhead stands in. */
import type { Lanes } from '../state/fit-to-window.ts';

/** So many of a list are shown where it has all the room that it wants, and where the run is to fit the window. */
const most: Readonly<Record<Lanes, number>> = { story: 14, clients: 5, none: 5, cramped: 3 };

/** @param at where the playhead is, ns */
export function listWindow<T extends { readonly time: number }>(
  items: readonly T[],
  at: number,
  lanes: Lanes,
): readonly T[] {
  const count = most[lanes];
  const last = items.findLastIndex(({ time }) => time <= at);
  // What was last, with one that came before it and those that follow.
  const begin = Math.min(Math.max(0, last - 1), Math.max(0, items.length - count));
  return items.slice(begin, begin + count);
}
