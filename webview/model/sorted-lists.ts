/** Lists kept sorted by a time. They are nearly in order when they come, so both ends of a list are where to look first. */

/** Puts `item` behind all that are not later than it. */
export function insertSorted<T>(list: T[], item: T, time: (item: T) => number): void {
  const at = time(item);
  let place = list.length;
  while (place > 0 && time(list[place - 1] as T) > at) place--;
  if (place === list.length) list.push(item);
  else list.splice(place, 0, item);
}

/** Index of the last item that is not later than `at`; -1 if all are. */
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

/** The last item that started at or before `at`. */
export function latestAt<T extends { readonly from: number }>(list: readonly T[], at: number): T | undefined {
  return list[lastIndex(list, at, startTime)];
}
