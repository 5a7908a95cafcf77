/** Positions a lane's labels so that they do not overlap. */

export interface Candidate<T> {
  /** Preferred left edge in pixels. */
  readonly x: number;
  readonly width: number;
  readonly priority: number;
  readonly item: T;
}

export interface Placed<T> {
  /** Left edge in pixels. */
  readonly left: number;
  readonly item: T;
}

/** Moves each label within the bounds, and omits labels that would overlap one with a higher priority. */
export function placeLabels<T>(candidates: readonly Candidate<T>[], left: number, right: number, gap = 6): Placed<T>[] {
  const placed: (Placed<T> & { readonly right: number })[] = [];
  for (const { x, width, item } of candidates.toSorted((a, b) => b.priority - a.priority || a.x - b.x)) {
    const start = Math.min(Math.max(x, left), right - width);
    const end = start + width;
    if (start < left || placed.some((other) => start < other.right + gap && end + gap > other.left)) continue;
    placed.push({ left: start, right: end, item });
  }
  return placed;
}
