/** Bounds the size of application data before the Inspector retains it. */

/** Copies the beginning of a long string. A slice would keep the whole original in memory. */
export function abbreviateText(value: string, limit: number): string {
  return value.length <= limit ? value : `${Buffer.from(value.slice(0, limit)).toString()}…`;
}

/** Returns a JSON-safe copy, truncated to about `limit` characters. */
export function abbreviate(value: unknown, limit = 600): unknown {
  let left = limit;
  const copy = (item: unknown): unknown => {
    left -= 8;
    if (typeof item === 'bigint') return String(item);
    if (item instanceof Error) return copy(item.message);
    if (typeof item === 'string') {
      const short = abbreviateText(item, Math.max(40, Math.floor(left / 2)));
      left -= short.length;
      return short;
    }
    if (typeof item !== 'object' || item === null) return item;
    const entries: [string, unknown][] = [];
    for (const [key, member] of Array.isArray(item) ? item.entries() : Object.entries(item)) {
      if (left <= 0) {
        entries.push(['…', '…']);
        break;
      }
      entries.push([String(key), copy(member)]);
    }
    return Array.isArray(item) ? entries.map(([, member]) => member) : Object.fromEntries(entries);
  };
  return copy(value);
}
