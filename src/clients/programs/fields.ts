/** Reads the fields of a binary message one after the other, high bytes first. Each method throws past its end. */
export class Fields {
  readonly #bytes: Buffer;
  #at: number;

  constructor(bytes: Buffer, from: number) {
    this.#bytes = bytes;
    this.#at = from;
  }

  take(length: number): Buffer {
    if (length < 0 || this.#at + length > this.#bytes.length) throw new RangeError('A message ends too soon.');
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /** @param width in bytes */
  int(width = 4): number {
    return this.take(width).readIntBE(0, width);
  }

  long(): bigint {
    return this.take(8).readBigUInt64BE();
  }

  /** Bytes that follow their length. */
  counted(): Buffer | null {
    const length = this.int();
    return length < 0 ? null : this.take(length);
  }

  /** Text that a zero ends. */
  terminated(): string {
    const text = this.take(this.#bytes.indexOf(0, this.#at) - this.#at).toString();
    this.take(1);
    return text;
  }

  /** Items that follow their number, which is so many bytes wide. */
  list<T>(width: number, item: (index: number) => T): T[] {
    return Array.from({ length: this.int(width) }, (_, index) => item(index));
  }
}
