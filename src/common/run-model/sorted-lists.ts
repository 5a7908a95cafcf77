/**
 * Helpers for lists that are sorted by time. New items usually belong near the end, so `insertSorted` searches
 * backward.
 */

/** Inserts `item` in chronological order. Items with equal times stay in insertion order. */
export function insertSorted<T>(list: T[], item: T, time: (item: T) => number): void {
  const at = time(item);
  let index = list.length;
  while (index > 0 && time(list[index - 1] as T) > at) index--;
  if (index === list.length) list.push(item);
  else list.splice(index, 0, item);
}

/** Returns the index of the last item at or before `at`, or -1 if there is none. */
export function lastIndex<T>(list: readonly T[], at: number, time: (item: T) => number): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (time(list[middle] as T) <= at) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

export const startTime = ({ from }: { readonly from: number }): number => from;

/** Returns the last item that started at or before `at`. */
export function latestAt<T extends { readonly from: number }>(list: readonly T[], at: number): T | undefined {
  return list[lastIndex(list, at, startTime)];
}

export const timeOf = ({ time }: { readonly time: number }): number => time;

/** Inserts `item` into the list for `key`, creating the list if necessary. */
export function insertInto<K, T>(lists: Map<K, T[]>, key: K, item: T, time: (item: T) => number): void {
  const list = lists.get(key);
  if (list) insertSorted(list, item, time);
  else lists.set(key, [item]);
}

/** Adds `item` to the end of the list for `key`, creating the list if necessary. */
export function appendTo<K, T>(lists: Map<K, T[]>, key: K, item: T): void {
  if (!lists.get(key)?.push(item)) lists.set(key, [item]);
}

/** Returns the last `count` items that started at or before `at`. */
export function recentAt<T extends { readonly from: number }>(list: readonly T[], at: number, count: number): T[] {
  const end = lastIndex(list, at, startTime) + 1;
  return list.slice(Math.max(0, end - count), end);
}
