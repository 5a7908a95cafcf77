/** Reads and writes JSON without rounding integers above 2^53, such as 64-bit IDs. Node 20 has no built-in way. */
import { randomUUID } from 'node:crypto';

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

/** The prefix of a string that stands in for a long integer. */
const marker = `${randomUUID()}:`;
const markedString = new RegExp(`"${marker}(-?\\d+)"`, 'g');
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** @throws SyntaxError */
export function parseExact(json: string): unknown {
  const rounded: unknown = JSON.parse(json);
  if (!/\d{16}/.test(json)) return rounded;
  const marked = json.replace(stringOrNumber, (token) =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${marker}${token}"` : token,
  );
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(marker) ? new LongInteger(value.slice(marker.length)) : value,
  );
}

export function stringifyExact(value: unknown): string {
  const marked = JSON.stringify(value, function (this: Record<string, unknown>, key, converted: unknown) {
    return this[key] instanceof LongInteger ? `${marker}${converted}` : converted;
  });
  return marked.replace(markedString, '$1');
}
