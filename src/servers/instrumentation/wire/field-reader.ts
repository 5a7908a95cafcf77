/** Reads the big-endian fields of a binary message in order. Reading past the end throws, except where noted. */
export class FieldReader {
  readonly #bytes: Buffer;
  readonly #end: number;
  #at: number;

  constructor(bytes: Buffer, from: number, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = from;
    this.#end = end;
  }

  get remaining(): number {
    return this.#end - this.#at;
  }

  /** @returns the offset of the skipped bytes */
  skip(length: number): number {
    if (length < 0 || length > this.remaining) throw new RangeError('Unexpected end of message.');
    this.#at += length;
    return this.#at - length;
  }

  take(length: number): Buffer {
    return this.#bytes.subarray(this.skip(length), this.#at);
  }

  /** Reads a signed integer that is `width` bytes wide. */
  int(width = 4): number {
    return this.#bytes.readIntBE(this.skip(width), width);
  }

  long(): bigint {
    return this.#bytes.readBigUInt64BE(this.skip(8));
  }

  /** Reads length-prefixed bytes. */
  counted(): Buffer | null {
    const length = this.int();
    return length < 0 ? null : this.take(length);
  }

  /** Reads a null-terminated string, or the rest of the message if it is truncated. */
  terminated(): string {
    const start = this.#at;
    const zero = this.#bytes[start] === 0 ? start : this.#bytes.indexOf(0, start);
    const end = zero < 0 ? this.#end : Math.min(zero, this.#end);
    this.#at = Math.min(end + 1, this.#end);
    return this.#bytes.toString('utf8', start, end);
  }

  /** Reads a list prefixed by a count that is `width` bytes wide. A truncated message yields fewer items. */
  list<T>(width: 2 | 4, item: (index: number) => T): T[] {
    const items: T[] = [];
    if (this.remaining < width) return items;
    const count = width === 2 ? this.int(2) & 0xffff : this.int(4);
    while (items.length < count && this.remaining > 0) items.push(item(items.length));
    return items;
  }
}
