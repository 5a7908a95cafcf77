/**
 * Redis's protocol, both ways and in both versions, as far as it takes to know where a message ends and what it says.
 * Source: https://github.com/redis/redis-specifications/blob/master/protocol/RESP3.md
 */

/** What a server answers with in place of a value. */
export class Refusal extends Error {
  override readonly name = 'ReplyError';
}

export interface Message {
  /** Text, a number, a list, null, or a {@link Refusal}. */
  readonly value: unknown;
  /** Whether nobody has asked for it: a subscriber's. */
  readonly isPush: boolean;
  /** Where the next one begins. */
  readonly end: number;
}

/** Ends each line. */
const newline = '\r\n';

/**
 * Reads the message that begins at `from`; undefined: it is not there to its end.
 * @throws Error when it is none
 */
export function readMessage(bytes: Buffer, from = 0): Message | undefined {
  const lineEnd = bytes.indexOf(newline, from);
  if (lineEnd < 0) return undefined;
  const type = String.fromCharCode(bytes[from] ?? 0);
  const line = bytes.toString('utf8', from + 1, lineEnd);
  const next = lineEnd + newline.length;
  const whole = (value: unknown): Message => ({ value, isPush: false, end: next });
  switch (type) {
    case '+':
    case '(':
      return whole(line);
    case '-':
      return whole(new Refusal(line));
    case ':':
    case ',':
      return whole(Number(line));
    case '#':
      return whole(line === 't');
    case '_':
      return whole(null);
    case '$':
    case '=':
    case '!':
      return readText(bytes, next, { type, length: lengthOf(line) });
    case '*':
    case '~':
    case '>':
    case '%':
    case '|':
      return readList(bytes, next, { type, length: lengthOf(line) });
    default:
      throw new Error(`A message of Redis does not begin with ${JSON.stringify(type)}.`);
  }
}

interface Head {
  readonly type: string;
  readonly length: number;
}

function lengthOf(line: string): number {
  const length = Number(line);
  if (!Number.isInteger(length) || length < -1) throw new Error(`'${line}' is no length.`);
  return length;
}

function readText(bytes: Buffer, from: number, { type, length }: Head): Message | undefined {
  if (length < 0) return { value: null, isPush: false, end: from };
  const end = from + length + newline.length;
  if (bytes.length < end) return undefined;
  const text = bytes.toString('utf8', from, from + length);
  // Of a text that says what it is, 'txt:', only what follows counts.
  const value = type === '!' ? new Refusal(text) : type === '=' ? text.slice(4) : text;
  return { value, isPush: false, end };
}

function readList(bytes: Buffer, from: number, { type, length }: Head): Message | undefined {
  if (length < 0) return { value: null, isPush: false, end: from };
  const count = type === '%' || type === '|' ? 2 * length : length;
  const value: unknown[] = [];
  let end = from;
  while (value.length < count) {
    const item = readMessage(bytes, end);
    if (!item) return undefined;
    value.push(item.value);
    end = item.end;
  }
  // An attribute comes before the value that it is about.
  return type === '|' ? readMessage(bytes, end) : { value, isPush: type === '>', end };
}
