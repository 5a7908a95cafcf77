/** Splits a Redis client's byte stream into requests, and decodes their arguments on demand. */
import { tlsHandshake } from '../../instrumentation/wire/decoder.ts';
import { type CommandTraits, traitsAt, traitsOf } from './commands.ts';
import { maxString, RespParser } from './resp.ts';

const [LF, CR, DOLLAR, ASTERISK, ZERO] = [10, 13, 36, 42, 48];
const maxOffsetWords = 32;
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

function unquote(_: string, double: string | undefined, single = ''): string {
  if (double === undefined) return single.replaceAll("\\'", "'");
  return double.replace(/\\(?:x([\da-fA-F]{2})|(.))/g, (_escape, hex: string | undefined, letter: string) =>
    hex ? String.fromCharCode(Number.parseInt(hex, 16)) : (escapes[letter] ?? letter),
  );
}

/** @param line An inline command, with one character per byte. */
function inlineWords(line: string): string[] {
  if (!/["'\x80-\xff]/.test(line)) return line.match(/\S+/g) ?? [];
  const words = line.match(/(?:[^ \t\r"']|"(?:\\.|[^"\\])*"?|'(?:\\'|[^'])*'?)+/g) ?? [];
  return words.map((word) =>
    Buffer.from(word.replace(/"((?:\\.|[^"\\])*)"?|'((?:\\'|[^'])*)'?/g, unquote), 'latin1').toString(),
  );
}

/** The accessors describe the current request and are valid only during `onRequest`. */
export class RequestReader {
  /** The number of arguments in the request, including the command name. */
  length = 0;
  /** The stream position of the request's last byte. */
  offset = -1;
  #received = 0;
  readonly #parser = new RespParser();
  readonly #onRequest: () => void;
  #chunk: Buffer = Buffer.alloc(0);
  /** The start and end offsets of each argument within the chunk. */
  readonly #offsets = new Int32Array(2 * maxOffsetWords);
  /**
   * The decoded arguments. This field is used instead of `#offsets` when a request cannot be parsed on the fast path.
   */
  #words: string[] | undefined;
  #inline = '';

  constructor(onRequest: () => void) {
    this.#onRequest = onRequest;
  }

  push(chunk: Buffer): void {
    const base = this.#received;
    this.#received += chunk.length;
    this.#chunk = chunk;
    for (let at = 0; at < chunk.length; ) {
      if (this.#parser.isInMessage) at = this.#readWords(at);
      else if (this.#inline === '' && chunk[at] === ASTERISK) at = this.#readArray(at);
      else at = this.#readInline(at);
      if (at < 0) return;
      this.offset = base + at - 1;
      // Redis ignores empty requests.
      if (this.length > 0) this.#onRequest();
    }
  }

  traits(): CommandTraits {
    const offsets = this.#offsets;
    return this.#words ? traitsOf(this.word(0)) : traitsAt(this.#chunk, offsets[0] as number, offsets[1] as number);
  }

  word(index: number): string {
    if (index >= this.length) return '';
    if (this.#words) return this.#words[index] ?? '';
    return this.#chunk.toString(undefined, this.#offsets[2 * index], this.#offsets[2 * index + 1]);
  }

  args(): string[] {
    if (this.#words) return this.#words.slice(1);
    const args: string[] = [];
    for (let index = 1; index < this.length; index++) args.push(this.word(index));
    return args;
  }

  #readArray(start: number): number {
    this.#words = undefined;
    const end = this.#readOffsets(this.#chunk, start);
    if (end >= 0) return end;
    this.#parser.begin(true);
    return this.#readWords(start);
  }

  /**
   * Parses a request on the fast path, without allocating memory. Returns -1 if the request is too long, is malformed
   * or continues in the next chunk.
   */
  #readOffsets(bytes: Buffer, start: number): number {
    const size = bytes.length;
    const offsets = this.#offsets;
    let at = start;
    let count = 0;
    // Index -1 is the array's own header.
    for (let index = -1; index < count; index++) {
      if (at >= size || (index >= 0 && bytes[at] !== DOLLAR)) return -1;
      let length = 0;
      for (at++; at < size && bytes[at] !== CR; at++) {
        const digit = (bytes[at] as number) - ZERO;
        if (digit < 0 || digit > 9) return -1;
        length = length * 10 + digit;
      }
      at += 2;
      if (length > (index < 0 ? maxOffsetWords : maxString)) return -1;
      if (index < 0) count = length;
      else {
        offsets[2 * index] = at;
        offsets[2 * index + 1] = at + length;
        at += length + 2;
      }
    }
    this.length = count;
    return at <= size ? at : -1;
  }

  #readWords(start: number): number {
    const end = this.#parser.read(this.#chunk, start);
    const { value, strings } = this.#parser;
    this.#words = Array.isArray(value) ? value.map(String) : [];
    this.length = strings;
    return end;
  }

  #readInline(start: number): number {
    if (this.#inline === '' && this.#chunk[start] === tlsHandshake) throw new Error('The connection uses TLS.');
    const end = this.#chunk.indexOf(LF, start);
    this.#inline += this.#chunk.toString('latin1', start, end < 0 ? undefined : end);
    if (this.#inline.length > maxString) throw new RangeError('An inline command is too long.');
    if (end < 0) return end;
    this.#words = inlineWords(this.#inline);
    this.length = this.#words.length;
    this.#inline = '';
    return end + 1;
  }
}
