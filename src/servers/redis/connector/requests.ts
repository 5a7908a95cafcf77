/** Splits what a Redis client sends into requests, and decodes their words on demand. */
import { tlsHandshake } from '../../../clients/programs/decoder.ts';
import { type CommandTraits, traitsAt, traitsOf } from './commands.ts';
import { maxString, RespParser } from './resp.ts';

const [LF, ASTERISK] = [10, 42];
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' };

function unquote(_: string, double: string | undefined, single = ''): string {
  if (double === undefined) return single.replaceAll("\\'", "'");
  return double.replace(/\\(?:x([\da-fA-F]{2})|(.))/g, (_escape, hex: string | undefined, letter: string) =>
    hex ? String.fromCharCode(Number.parseInt(hex, 16)) : (escapes[letter] ?? letter),
  );
}

/** @param line one character per byte */
function inlineWords(line: string): string[] {
  if (!/["'\x80-\xff]/.test(line)) return line.match(/\S+/g) ?? [];
  const words = line.match(/(?:[^ \t\r"']|"(?:\\.|[^"\\])*"?|'(?:\\'|[^'])*'?)+/g) ?? [];
  return words.map((word) =>
    Buffer.from(word.replace(/"((?:\\.|[^"\\])*)"?|'((?:\\'|[^'])*)'?/g, unquote), 'latin1').toString(),
  );
}

/** The accessors describe the current request and are valid only during `onRequest`. */
export class RequestReader {
  /** The number of words, including the command name. */
  length = 0;
  /** The stream position of the request's last byte. */
  offset = -1;
  #received = 0;
  readonly #parser = new RespParser();
  readonly #onRequest: () => void;
  #chunk: Buffer = Buffer.alloc(0);
  /** Set when the words cannot be read from the parser's offsets. */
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
      else if (this.#inline === '' && chunk[at] === ASTERISK) at = this.#readOffsets(at);
      else at = this.#readInline(at);
      if (at < 0) return;
      this.offset = base + at - 1;
      // Redis ignores empty requests.
      if (this.length > 0) this.#onRequest();
    }
  }

  traits(): CommandTraits {
    const { offsets } = this.#parser;
    return this.#words ? traitsOf(this.word(0)) : traitsAt(this.#chunk, offsets[0] as number, offsets[1] as number);
  }

  word(index: number): string {
    if (index >= this.length) return '';
    if (this.#words) return this.#words[index] ?? '';
    const { offsets } = this.#parser;
    const start = offsets[2 * index] as number;
    return this.#chunk.toString('utf8', start, Math.min(offsets[2 * index + 1] as number, start + maxString));
  }

  args(): string[] {
    return this.#words?.slice(1) ?? Array.from({ length: this.length - 1 }, (_, index) => this.word(index + 1));
  }

  #readOffsets(start: number): number {
    const parser = this.#parser;
    parser.begin(false);
    const end = parser.read(this.#chunk, start);
    if (end < 0 || 2 * parser.strings > parser.offsets.length) {
      parser.begin(true);
      return this.#readWords(start);
    }
    this.#words = undefined;
    this.length = parser.strings;
    return end;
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
