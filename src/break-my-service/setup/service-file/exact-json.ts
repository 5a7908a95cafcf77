/** Reads and writes JSON without rounding integers above 2^53, such as 64-bit IDs. Node 20 has no built-in way. */
import { isInteger, parse, stringify } from 'lossless-json';

/** Unlike a BigInt, it survives `JSON.stringify`, which writes its digits as a string. */
export class LongInteger {
  readonly #digits: string;

  constructor(digits: string) {
    this.#digits = digits;
  }

  toString(): string {
    return this.#digits;
  }

  toJSON(): string {
    return this.#digits;
  }
}

const parseNumber = (digits: string): number | LongInteger =>
  isInteger(digits) && !Number.isSafeInteger(Number(digits)) ? new LongInteger(digits) : Number(digits);

/**
 * As in `JSON.parse`, the last of several equal keys wins.
 * @throws SyntaxError
 */
export function parseExact(json: string): unknown {
  return parse(json, null, { parseNumber, onDuplicateKey: ({ newValue }) => newValue });
}

export function stringifyExact(value: unknown): string {
  return stringify(value, null, 0, [{ test: (one) => one instanceof LongInteger, stringify: String }]) ?? 'null';
}
