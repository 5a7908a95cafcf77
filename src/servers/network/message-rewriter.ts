/** Splits one direction of a connection into messages, so that a link can replace some of them. */

/**
 * Returns the offset after the current message, or -1 if the message continues in the next chunk.
 * @throws if the bytes belong to another protocol, such as TLS.
 */
export type Scanner = (chunk: Buffer, from: number) => number;

/** The longest message that is buffered, in bytes. */
const maxBuffered = 16 * 2 ** 20;
const noBytes = Buffer.alloc(0);

/** @param lengthOf Returns a message's total length, or undefined if it needs more than the given bytes (at most 8). */
export function lengthPrefixed(lengthOf: (header: Buffer) => number | undefined): Scanner {
  let partialHeader: Buffer = noBytes;
  let missing = 0;
  return (chunk, from) => {
    if (missing === 0) {
      const start = chunk.subarray(from, from + 8 - partialHeader.length);
      const header = partialHeader.length > 0 ? Buffer.concat([partialHeader, start]) : start;
      const length = lengthOf(header);
      if (length === undefined) {
        partialHeader = header;
        return -1;
      }
      missing = length - partialHeader.length;
      partialHeader = noBytes;
    }
    const end = Math.min(chunk.length, from + missing);
    missing -= end - from;
    return missing === 0 ? end : -1;
  };
}

function join(parts: readonly Buffer[]): Buffer {
  return parts.length > 1 ? Buffer.concat(parts) : (parts[0] ?? noBytes);
}

export class MessageRewriter {
  /** Whether the stream could not be decoded. All later bytes are forwarded unchanged. */
  isOpaque = false;
  readonly #scan: Scanner;
  readonly #rewrite: (message: Buffer) => readonly Buffer[];
  #parts: Buffer[] = [];
  #buffered = 0;

  /** @param rewrite Returns the messages to send instead. If it throws, the stream becomes opaque. */
  constructor(scan: Scanner, rewrite: (message: Buffer) => readonly Buffer[]) {
    this.#scan = scan;
    this.#rewrite = rewrite;
  }

  /** Returns the bytes to forward, which may be empty. */
  push(chunk: Buffer): Buffer {
    const output: Buffer[] = [];
    let at = 0;
    try {
      while (at < chunk.length && !this.isOpaque) {
        const end = this.#scan(chunk, at);
        const part = chunk.subarray(at, end < 0 ? undefined : end);
        this.#parts.push(part);
        this.#buffered += part.length;
        at += part.length;
        if (this.#buffered > maxBuffered) this.isOpaque = true;
        else if (end >= 0) {
          output.push(...this.#rewrite(join(this.#parts)));
          this.#parts = [];
          this.#buffered = 0;
        }
      }
    } catch {
      this.isOpaque = true;
    }
    return join(this.isOpaque ? [...output, ...this.#parts.splice(0), chunk.subarray(at)] : output);
  }
}
