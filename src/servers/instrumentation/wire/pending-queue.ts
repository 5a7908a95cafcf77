/** Limits memory use when a client keeps sending to a server that does not reply. */
const maxPending = 500_000;

interface Entry<T> {
  readonly item: T;
  next: Entry<T> | undefined;
}

/** A queue of requests awaiting replies. It uses a linked list because `Array.shift` is slow for long pipelines. */
export class PendingQueue<T> {
  #first: Entry<T> | undefined;
  #last: Entry<T> | undefined;
  #size = 0;

  get first(): T | undefined {
    return this.#first?.item;
  }

  get last(): T | undefined {
    return this.#last?.item;
  }

  /** @throws RangeError when the queue is full */
  push(item: T): void {
    if (++this.#size > maxPending) throw new RangeError('Too many requests are waiting for replies.');
    const entry: Entry<T> = { item, next: undefined };
    if (this.#last) this.#last.next = entry;
    else this.#first = entry;
    this.#last = entry;
  }

  shift(): T | undefined {
    const entry = this.#first;
    if (!entry) return undefined;
    this.#size--;
    this.#first = entry.next;
    if (!this.#first) this.#last = undefined;
    return entry.item;
  }
}
