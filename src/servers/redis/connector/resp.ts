/**
 * A streaming parser for RESP2 and RESP3.
 * Source: https://github.com/redis/redis-specifications/blob/master/protocol/RESP3.md
 */

/** An error reply. */
export class Refusal extends Error {
  override readonly name = 'ReplyError';
}

/** Strings are truncated to this many bytes. */
export const maxString = 64 * 1024;
/**
 * The approximate memory limit for one message, in bytes. Once a message reaches this limit, its remaining elements are
 * omitted.
 */
const maxMessage = 1024 * 1024;
const elementCost = 32;
const maxDepth = 1000;

const [CR, LF, MINUS, ZERO] = [13, 10, 45, 48];
const [INVALID, LINE, BULK, LIST, MAP, ATTRIBUTE] = [0, 1, 2, 3, 4, 5];
/** Maps a RESP element's type byte to its layout. */
const layouts = new Uint8Array(256);
for (const [types, layout] of Object.entries({ '+-:,#_(': LINE, '$=!': BULK, '*~>': LIST, '%': MAP, '|': ATTRIBUTE })) {
  for (const type of types) layouts[type.charCodeAt(0)] = layout;
}

function scalar(type: number, text: string): unknown {
  switch (String.fromCharCode(type)) {
    case '-':
    case '!':
      return new Refusal(text);
    case ':':
    case ',':
      return Number(text);
    case '#':
      return text === 't';
    case '_':
      return null;
    case '=':
      // A verbatim string starts with its format, such as 'txt:'.
      return text.slice(4);
    default:
      return text;
  }
}

/** Assembles the value of one message. */
class ValueBuilder {
  value: unknown;
  readonly #open: { readonly items: unknown[]; missing: number; readonly isAttribute: boolean }[] = [];
  readonly #parts: Buffer[] = [];
  #partsLength = 0;
  #room = maxMessage;

  appendText(bytes: Buffer, start: number, end: number): void {
    const length = Math.min(end - start, maxString - this.#partsLength);
    if (length <= 0 || this.#room <= 0) return;
    this.#parts.push(bytes.subarray(start, start + length));
    this.#partsLength += length;
  }

  endText(type: number): void {
    const text = String(this.#parts.length > 1 ? Buffer.concat(this.#parts) : (this.#parts[0] ?? ''));
    this.add(scalar(type, text));
    this.#room -= this.#partsLength;
    this.#parts.length = 0;
    this.#partsLength = 0;
  }

  openList(length: number, isAttribute: boolean): void {
    if (this.#open.length >= maxDepth) throw new RangeError('A RESP message is nested too deeply.');
    if (length > 0) this.#open.push({ items: [], missing: length, isAttribute });
    else if (!isAttribute) this.add([]);
  }

  add(value: unknown): void {
    const list = this.#open.at(-1);
    if (!list) {
      this.value = value;
      return;
    }
    if (this.#room > 0) list.items.push(value);
    this.#room -= elementCost;
    if (--list.missing > 0) return;
    this.#open.pop();
    if (!list.isAttribute) this.add(list.items);
  }
}

/** Parses one RESP message at a time. The parser allocates memory only if the caller needs the message's value. */
export class RespParser {
  /** The type byte of the current message, ignoring any RESP3 attribute that precedes the message. */
  type = 0;
  /** The number of bulk strings read so far. */
  strings = 0;
  #builder: ValueBuilder | undefined;
  #missingElements = 0;
  #hasType = false;
  /** The type byte of the current element, or 0 between elements. */
  #element = 0;
  #length = 0;
  #isNull = false;
  /** The number of bytes left to read in the current bulk string, including the trailing CRLF. */
  #missingBytes = 0;

  get isInMessage(): boolean {
    return this.#missingElements > 0;
  }

  /** A string, number, boolean, array, null or {@link Refusal}. Maps are flat arrays. */
  get value(): unknown {
    return this.#builder?.value;
  }

  begin(buildsValue: boolean): void {
    this.#builder = buildsValue ? new ValueBuilder() : undefined;
    this.#missingElements = 1;
    this.#hasType = false;
    this.#element = 0;
    this.#missingBytes = 0;
    this.strings = 0;
  }

  /**
   * Returns the offset after the message, or -1 if the message continues in the next chunk.
   * @throws Error if the bytes are not valid RESP.
   */
  read(bytes: Buffer, from: number): number {
    const size = bytes.length;
    let at = from;
    while (at < size) {
      if (this.#element === 0) this.#beginElement(bytes[at++] as number);
      if (layouts[this.#element] === LINE) at = this.#readLine(bytes, at, size);
      else {
        if (this.#missingBytes === 0) at = this.#readLength(bytes, at, size);
        if (this.#missingBytes > 0) at = this.#readBulk(bytes, at, size);
      }
      if (this.#element === 0 && --this.#missingElements === 0) return at;
    }
    return -1;
  }

  #beginElement(type: number): void {
    if (layouts[type] === INVALID) throw new Error(`Byte ${type} is not a RESP type.`);
    this.#element = type;
    this.#length = 0;
    this.#isNull = false;
    if (this.#hasType || this.#missingElements > 1) return;
    this.type = type;
    this.#hasType = layouts[type] !== ATTRIBUTE;
  }

  #readLine(bytes: Buffer, from: number, size: number): number {
    let at = from;
    while (at < size && bytes[at] !== LF) at++;
    this.#builder?.appendText(bytes, from, bytes[at - 1] === CR ? at - 1 : at);
    if (at === size) return at;
    this.#endText();
    return at + 1;
  }

  #readLength(bytes: Buffer, from: number, size: number): number {
    let length = this.#length;
    for (let at = from; at < size; ) {
      const byte = bytes[at++] as number;
      if (byte >= ZERO && byte <= ZERO + 9) length = length * 10 + byte - ZERO;
      else if (byte === LF) {
        this.#beginContent(length);
        return at;
      } else if (byte === MINUS) this.#isNull = true;
      else if (byte !== CR) throw new Error('A RESP length is not an integer.');
    }
    this.#length = length;
    return size;
  }

  #beginContent(length: number): void {
    const layout = layouts[this.#element];
    if (this.#isNull) this.#builder?.add(null);
    else if (layout === BULK) {
      this.#missingBytes = length + 2;
      this.strings++;
      return;
    } else {
      const count = layout === LIST ? length : 2 * length;
      // An attribute is followed by the value that it describes.
      this.#missingElements += layout === ATTRIBUTE ? count + 1 : count;
      this.#builder?.openList(count, layout === ATTRIBUTE);
    }
    this.#element = 0;
  }

  #readBulk(bytes: Buffer, from: number, size: number): number {
    const end = Math.min(size, from + this.#missingBytes);
    this.#builder?.appendText(bytes, from, Math.min(end, from + this.#missingBytes - 2));
    this.#missingBytes -= end - from;
    if (this.#missingBytes === 0) this.#endText();
    return end;
  }

  #endText(): void {
    this.#builder?.endText(this.#element);
    this.#element = 0;
  }
}

/**
 * Skips the reply at `from` without decoding it, and returns the offset after the reply. This fast path handles only
 * scalar replies that end in the current chunk. It returns -1 for any other reply.
 */
export function skipScalar(bytes: Buffer, from: number): number {
  const size = bytes.length;
  const layout = layouts[bytes[from] as number];
  if (layout !== LINE && layout !== BULK) return -1;
  let at = from + 1;
  let length = 0;
  if (layout === LINE || bytes[at] === MINUS) while (at < size && bytes[at] !== CR) at++;
  else {
    for (; at < size && bytes[at] !== CR; at++) length = length * 10 + ((bytes[at] as number) & 15);
    length += 2;
  }
  return at + 2 + length <= size ? at + 2 + length : -1;
}

export const pushType = '>'.charCodeAt(0);

export interface Message {
  readonly value: unknown;
  readonly isPush: boolean;
  /** The offset of the next message. */
  readonly end: number;
}

/**
 * Reads the message at `from`, or returns undefined if it is incomplete.
 * @throws Error if the bytes are not valid RESP.
 */
export function readMessage(bytes: Buffer, from = 0): Message | undefined {
  const parser = new RespParser();
  parser.begin(true);
  const end = parser.read(bytes, from);
  return end < 0 ? undefined : { value: parser.value, isPush: parser.type === pushType, end };
}
