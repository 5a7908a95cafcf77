/** Limits a long chronological list to the items near the playhead. */
import type { Lanes } from '../state/fit-to-window.ts';

/**
 * Maximum number of list items for each layout. The compact layouts have lower limits to leave room for the timeline.
 */
const maxRows: Readonly<Record<Lanes, number>> = { story: 14, clients: 5, none: 5, cramped: 3 };

/** @param at the playhead time in nanoseconds */
export function listWindow<T extends { readonly time: number }>(
  items: readonly T[],
  at: number,
  lanes: Lanes,
): readonly T[] {
  const count = maxRows[lanes];
  const last = items.findLastIndex(({ time }) => time <= at);
  // Show the latest item at the playhead, one earlier item, and the items that follow.
  const begin = Math.min(Math.max(0, last - 1), Math.max(0, items.length - count));
  return items.slice(begin, begin + count);
}
