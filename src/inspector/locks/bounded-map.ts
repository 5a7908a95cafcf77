/** A map that drops its least recently written entries when it exceeds its capacity. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #capacity: number;
  readonly #evicted: ((value: Value) => void) | undefined;

  constructor(capacity: number, evicted?: (value: Value) => void) {
    super();
    this.#capacity = capacity;
    this.#evicted = evicted;
  }

  override set(key: Key, value: Value): this {
    this.delete(key);
    super.set(key, value);
    if (this.size <= this.#capacity) return this;
    // Evict entries in batches. Evicting one entry at a time is slow, because each new iterator has to skip previously
    // deleted entries.
    for (const [oldKey, oldValue] of this) {
      if (this.size <= Math.ceil(this.#capacity * 0.9)) break;
      this.delete(oldKey);
      this.#evicted?.(oldValue);
    }
    return this;
  }
}
