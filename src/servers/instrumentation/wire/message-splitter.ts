export interface Framing {
  /** Longer messages may be truncated to this many bytes. */
  readonly maxKept: number;
  /**
   * Returns the total length of the message at `start`, or undefined if its header is incomplete.
   * @throws RangeError if the header is invalid.
   */
  lengthAt(bytes: Buffer, start: number): number | undefined;
}

type OnMessage = (bytes: Buffer, start: number, end: number) => void;

/** Splits a stream into length-prefixed messages, in linear time and bounded memory. */
export class MessageSplitter {
  /** The stream position of the current message's last byte. */
  offset = -1;
  readonly #framing: Framing;
  readonly #onMessage: OnMessage;
  #partialHeader: Buffer | undefined;
  /** A partially received message that continues in the next chunk. */
  #partial: { readonly kept: Buffer; readonly length: number; received: number } | undefined;

  constructor(framing: Framing, onMessage: OnMessage) {
    this.#framing = framing;
    this.#onMessage = onMessage;
  }

  push(chunk: Buffer): void {
    const bytes = this.#partialHeader ? Buffer.concat([this.#partialHeader, chunk]) : chunk;
    this.#partialHeader = undefined;
    let at = this.#continuePartial(bytes, 0);
    while (at < bytes.length) {
      const length = this.#framing.lengthAt(bytes, at);
      if (length === undefined) {
        this.#partialHeader = bytes.subarray(at);
        return;
      }
      this.offset += length;
      if (at + length <= bytes.length) this.#onMessage(bytes, at, at + length);
      else {
        this.#partial = { kept: Buffer.allocUnsafe(Math.min(length, this.#framing.maxKept)), length, received: 0 };
        this.#continuePartial(bytes, at);
      }
      at += length;
    }
  }

  /** @returns the offset of the first unused byte */
  #continuePartial(bytes: Buffer, start: number): number {
    const partial = this.#partial;
    if (!partial) return start;
    const end = Math.min(bytes.length, start + partial.length - partial.received);
    if (partial.received < partial.kept.length) bytes.copy(partial.kept, partial.received, start, end);
    partial.received += end - start;
    if (partial.received === partial.length) {
      this.#partial = undefined;
      this.#onMessage(partial.kept, 0, partial.kept.length);
    }
    return end;
  }
}
