/** Keeps each item of a changing list in the same row, so that rows neither flicker nor lose focus. */

export interface Row<T> {
  readonly item: T;
  /** Whether the item has left the list, in which case its row is about to be removed. */
  readonly gone: boolean;
}

export interface RowPolicy {
  readonly limit: number;
  /** Current time in milliseconds. */
  readonly now: number;
  /** How long a row stays visible after its item has left the list, in milliseconds. */
  readonly linger: number;
  /** IDs of the hovered and focused items. The rows for these items are never removed or reused. */
  readonly inUse: ReadonlySet<string>;
}

export class StableRows<T extends { readonly id: string }> {
  #rows: ((Row<T> & { readonly seenAt: number }) | undefined)[] = [];

  /**
   * Returns the rows in display order. An empty position is represented by undefined.
   * @param items the items to show, sorted from most to least important
   */
  update(items: readonly T[], { limit, now, linger, inUse }: RowPolicy): readonly (Row<T> | undefined)[] {
    const wanted = new Map(items.slice(0, limit).map((item) => [item.id, item]));
    // Removing a row would move the rows below it.
    const lastInUse = this.#rows.findLastIndex((row) => row && inUse.has(row.item.id));
    const rows = this.#rows.map((row, position) => {
      if (!row) return undefined;
      const { id } = row.item;
      const isWanted = wanted.has(id);
      const item = wanted.get(id) ?? items.find((one) => one.id === id);
      wanted.delete(id);
      if (item) return isWanted || inUse.has(id) ? { item, gone: false, seenAt: now } : undefined;
      return position <= lastInUse || now - row.seenAt < linger ? { ...row, gone: true } : undefined;
    });
    while (rows.length > 0 && rows.at(-1) === undefined) rows.pop();
    for (const item of wanted.values()) {
      const position =
        rows.length < limit ? rows.length : rows.findIndex((row) => !row || (row.gone && !inUse.has(row.item.id)));
      if (position !== -1) rows[position] = { item, gone: false, seenAt: now };
    }
    this.#rows = rows;
    return rows;
  }
}
