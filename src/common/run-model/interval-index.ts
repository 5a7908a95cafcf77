/** Range queries for checkers, so that examining one operation does not scan the whole history. */

/** An inclusive range. If a bound is omitted, the range is unlimited in that direction. */
export interface Bounds {
  readonly from?: number | undefined;
  readonly to?: number | undefined;
}

/**
 * An index of intervals. Its methods work like the corresponding array methods, but visit only items with `start <= to`
 * and `end >= from`. The results are correct even if the items are unsorted. Visiting an item takes O(log n) time if
 * the items are sorted by start or end, or if the query has only one bound.
 */
export class IntervalIndex<T> {
  readonly #items: readonly T[];
  /** A segment tree: node 1 is the root, node n has the children 2n and 2n + 1, and the leaves are the items. */
  readonly #earliestStart: number[];
  readonly #latestEnd: number[];
  readonly #firstLeaf: number;

  /** @param endOf returns an item's end. By default, an item ends where it starts. */
  constructor(items: readonly T[], startOf: (item: T) => number, endOf: (item: T) => number = startOf) {
    const leaves = 2 ** Math.ceil(Math.log2(Math.max(1, items.length)));
    const starts = new Array<number>(2 * leaves).fill(Number.POSITIVE_INFINITY);
    const ends = new Array<number>(2 * leaves).fill(Number.NEGATIVE_INFINITY);
    items.forEach((item, i) => {
      starts[leaves + i] = startOf(item);
      ends[leaves + i] = endOf(item);
    });
    for (let node = leaves - 1; node > 0; node--) {
      starts[node] = Math.min(starts[2 * node] as number, starts[2 * node + 1] as number);
      ends[node] = Math.max(ends[2 * node] as number, ends[2 * node + 1] as number);
    }
    this.#items = items;
    this.#earliestStart = starts;
    this.#latestEnd = ends;
    this.#firstLeaf = leaves;
  }

  find(bounds: Bounds, matches: (item: T) => boolean = () => true): T | undefined {
    return this.#search(bounds, matches, 0);
  }

  findLast(bounds: Bounds, matches: (item: T) => boolean = () => true): T | undefined {
    return this.#search(bounds, matches, 1);
  }

  filter(bounds: Bounds, matches: (item: T) => boolean = () => true): T[] {
    const found: T[] = [];
    this.find(bounds, (item) => {
      if (matches(item)) found.push(item);
      return false;
    });
    return found;
  }

  #search(bounds: Bounds, matches: (item: T) => boolean, firstChild: 0 | 1): T | undefined {
    const { from = Number.NEGATIVE_INFINITY, to = Number.POSITIVE_INFINITY } = bounds;
    const pending = [1];
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      if ((this.#earliestStart[node] as number) > to || (this.#latestEnd[node] as number) < from) continue;
      if (node < this.#firstLeaf) {
        pending.push(2 * node + 1 - firstChild, 2 * node + firstChild);
        continue;
      }
      const item = this.#items[node - this.#firstLeaf];
      if (item !== undefined && matches(item)) return item;
    }
    return undefined;
  }
}

/** Returns the interval index for a key. An unknown key yields an empty index. */
export type GroupedIndex<K, T> = (key: K) => IntervalIndex<T>;

/** Groups items by key. Each group's index is built on first use. */
export function indexByGroup<K, T>(
  items: Iterable<T>,
  keyOf: (item: T) => K,
  startOf: (item: T) => number,
  endOf?: (item: T) => number,
): GroupedIndex<K, T> {
  const groups = Map.groupBy(items, keyOf);
  return memoized((key) => new IntervalIndex(groups.get(key) ?? [], startOf, endOf));
}

export function indexByTime<K, T extends { time: number }>(
  events: readonly T[],
  keyOf: (event: T) => K,
): GroupedIndex<K, T> {
  return indexByGroup(events, keyOf, ({ time }) => time);
}

export function indexIntervals<T extends { from: number; to: number }>(intervals: readonly T[]): IntervalIndex<T> {
  return new IntervalIndex(
    intervals,
    ({ from }) => from,
    ({ to }) => to,
  );
}

/** Returns a function that finds the items with a key. It indexes each list once, so a list must not change later. */
export function lookupBy<K, T>(keyOf: (item: T) => K): (key: K, list: readonly T[]) => readonly T[] {
  const indexes = new WeakMap<readonly T[], Map<K, T[]>>();
  return (key, list) => {
    if (!indexes.has(list)) indexes.set(list, Map.groupBy(list, keyOf));
    return indexes.get(list)?.get(key) ?? [];
  };
}

/** Computes the value for each key once. */
export function memoized<K, V>(compute: (key: K) => V): (key: K) => V {
  const known = new Map<K, V>();
  return (key) => {
    if (!known.has(key)) known.set(key, compute(key));
    return known.get(key) as V;
  };
}
