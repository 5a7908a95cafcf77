/**
 * Reads and writes the AMQP 0-9-1 commands that the relay acts on. Other commands only keep their bytes.
 * Source: https://www.rabbitmq.com/resources/specs/amqp0-9-1.pdf, 4.2
 */
import { FieldReader } from '../instrumentation/wire/field-reader.ts';

/** The largest frame that RabbitMQ negotiates, and the largest message that it accepts by default, in bytes. */
export const limits = { frame: 131_072, message: 16 << 20 } as const;

const greeting = Buffer.from('AMQP\0\0\x09\x01', 'latin1');
const frameTypes = { method: 1, header: 2, body: 3, heartbeat: 8 } as const;
const [headerLength, frameEnd] = [7, 0xce];

/** The default value of each field also determines its encoding. A number has two bytes, and a buffer is a table. */
const defaults = {
  ...{ reserved: 0, code: 0, deliveryTag: 0n, table: Buffer.alloc(0) as Buffer },
  ...{ text: '', queue: '', exchange: '', routingKey: '', consumerTag: '', kind: '' },
  ...{ active: false, passive: false, durable: false, exclusive: false, autoDelete: false, noWait: false },
  ...{ noLocal: false, noAck: false, redelivered: false, multiple: false, requeue: false, internal: false },
};
export type Fields = typeof defaults;

const exchangeFlags = ['passive', 'durable', 'autoDelete', 'internal', 'noWait'] as const;
/** In a binding between exchanges, `queue` holds the destination. */
const binding = ['reserved', 'queue', 'exchange', 'routingKey'] as const;

/** The class ID, the method ID and the leading fields of each method. */
const methods = {
  'connection.tune-ok': [10, 31],
  'connection.open-ok': [10, 41],
  'connection.close': [10, 50, 'code', 'text'],
  'channel.open-ok': [20, 11],
  'channel.flow': [20, 20, 'active'],
  'channel.flow-ok': [20, 21],
  'channel.close': [20, 40, 'code', 'text'],
  'exchange.declare': [40, 10, 'reserved', 'exchange', 'kind', ...exchangeFlags, 'table'],
  'exchange.delete': [40, 20, 'reserved', 'exchange'],
  'exchange.bind': [40, 30, ...binding, 'noWait', 'table'],
  'exchange.unbind': [40, 40, ...binding, 'noWait', 'table'],
  'queue.bind': [50, 20, ...binding, 'noWait', 'table'],
  'queue.unbind': [50, 50, ...binding, 'table'],
  'queue.declare': [50, 10, 'reserved', 'queue', 'passive', 'durable', 'exclusive', 'autoDelete', 'noWait', 'table'],
  'queue.declare-ok': [50, 11, 'queue'],
  'queue.purge': [50, 30, 'reserved', 'queue', 'noWait'],
  'queue.delete': [50, 40, 'reserved', 'queue'],
  'basic.consume': [60, 20, 'reserved', 'queue', 'consumerTag', 'noLocal', 'noAck', 'exclusive', 'noWait', 'table'],
  'basic.consume-ok': [60, 21, 'consumerTag'],
  'basic.cancel': [60, 30, 'consumerTag', 'noWait'],
  'basic.cancel-ok': [60, 31, 'consumerTag'],
  'basic.publish': [60, 40, 'reserved', 'exchange', 'routingKey'],
  'basic.return': [60, 50, 'code', 'text'],
  'basic.deliver': [60, 60, 'consumerTag', 'deliveryTag', 'redelivered', 'exchange', 'routingKey'],
  'basic.get': [60, 70, 'reserved', 'queue', 'noAck'],
  'basic.get-ok': [60, 71, 'deliveryTag', 'redelivered', 'exchange', 'routingKey'],
  'basic.get-empty': [60, 72],
  'basic.ack': [60, 80, 'deliveryTag', 'multiple'],
  'basic.reject': [60, 90, 'deliveryTag', 'requeue'],
  'basic.recover': [60, 110, 'requeue'],
  'basic.nack': [60, 120, 'deliveryTag', 'multiple', 'requeue'],
  'confirm.select': [85, 10],
  'tx.select': [90, 10],
  'tx.commit': [90, 20],
  'tx.commit-ok': [90, 21],
  'tx.rollback': [90, 30],
  'tx.rollback-ok': [90, 31],
} as const satisfies Record<string, readonly [number, number, ...(keyof Fields)[]]>;
export type MethodName = keyof typeof methods;

const names = new Map(Object.entries(methods).map(([name, [type, id]]) => [(type << 16) | id, name as MethodName]));
const withContent: readonly string[] = ['basic.publish', 'basic.return', 'basic.deliver', 'basic.get-ok'];

export interface Message {
  readonly body: Buffer;
  readonly headers?: Buffer;
  readonly correlationId?: string;
  readonly replyTo?: string;
  readonly messageId?: string;
}

export interface AmqpCommand extends Fields {
  readonly name: MethodName | 'heartbeat' | 'other';
  readonly channel: number;
  readonly message?: Message;
  /** All of its frames. */
  readonly bytes: Buffer;
  /** The position of its first byte in the stream. */
  readonly offset: number;
}

const shortString = (reader: FieldReader): string => reader.take(reader.int(1) & 0xff).toString();
const longString = (reader: FieldReader): Buffer => reader.take(reader.int());

function readFields(reader: FieldReader, name: MethodName): Fields {
  const [, , ...list] = methods[name];
  const fields: Record<string, unknown> = { ...defaults };
  let [bits, mask] = [0, 0];
  for (const field of list) {
    const type = typeof defaults[field];
    // Consecutive flags share a byte.
    mask = type !== 'boolean' ? 0 : mask << 1 || 1;
    if (mask === 1) bits = reader.int(1);
    if (type === 'boolean') fields[field] = (bits & mask) !== 0;
    else if (type === 'number') fields[field] = reader.int(2) & 0xffff;
    else if (type === 'bigint') fields[field] = reader.long();
    else fields[field] = type === 'string' ? shortString(reader) : longString(reader);
  }
  return fields as Fields;
}

function integer(value: number | bigint, width: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes.subarray(8 - width);
}

/** Returns the frame of a method that has no other fields than those in the table. */
export function encode(channel: number, name: MethodName, given: Partial<Fields> = {}): Buffer {
  const [type, id, ...list] = methods[name];
  const parts = [integer(type, 2), integer(id, 2)];
  let [bits, mask] = [0, 0];
  for (const value of list.map((field) => given[field] ?? defaults[field])) {
    mask = typeof value !== 'boolean' ? 0 : mask << 1 || 1;
    if (mask > 1) parts.pop();
    bits = (mask > 1 ? bits : 0) | (value ? mask : 0);
    if (typeof value === 'boolean') parts.push(integer(bits, 1));
    else if (typeof value === 'string') parts.push(integer(Buffer.byteLength(value), 1), Buffer.from(value));
    else if (typeof value === 'object') parts.push(integer(value.length, 4), value);
    else parts.push(integer(value, typeof value === 'number' ? 2 : 8));
  }
  const payload = Buffer.concat(parts);
  const header = [integer(frameTypes.method, 1), integer(channel, 2), integer(payload.length, 4)];
  return Buffer.concat([...header, payload, integer(frameEnd, 1)]);
}

/** The width of each fixed-size type in a table. Source: https://www.rabbitmq.com/amqp-0-9-1-errata#section_3 */
const integerWidths: Record<string, number> = { b: 1, B: 1, s: 2, u: 2, I: 4, i: 4, l: 8, L: 8 };
const widths: Record<string, number> = { ...integerWidths, V: 0, t: 1, f: 4, D: 5, d: 8, T: 8 };

/** Returns a table's strings, integers and flags. Other values are undefined. */
export function readTable(table: Buffer = defaults.table): Map<string, string | number | boolean | undefined> {
  const [reader, values] = [new FieldReader(table, 0), new Map<string, string | number | boolean | undefined>()];
  while (reader.remaining > 0) {
    const [name, type] = [shortString(reader), reader.take(1).toString('latin1')];
    const width = widths[type];
    const bytes = width === undefined ? longString(reader) : reader.take(width);
    if (width && type in integerWidths) {
      const value = BigInt(`0x${bytes.toString('hex')}`);
      values.set(name, Number('Bui'.includes(type) ? value : BigInt.asIntN(8 * width, value)));
    } else values.set(name, type === 'S' ? bytes.toString() : type === 't' ? bytes[0] !== 0 : undefined);
  }
  return values;
}

/** The leading properties of a message, in the order of their flags. */
const properties = 'type encoding headers mode priority correlationId replyTo expiration messageId'.split(' ');

function readProperties(reader: FieldReader): Omit<Message, 'body'> {
  const flags = reader.int(2);
  const found: Record<string, string | Buffer> = {};
  for (const name of properties.filter((_, i) => flags & (0x8000 >> i))) {
    if (name === 'headers') found[name] = longString(reader);
    else if (name === 'mode' || name === 'priority') reader.skip(1);
    else found[name] = shortString(reader);
  }
  return found;
}

/** A command whose content has not arrived completely. */
interface Unfinished {
  readonly command: AmqpCommand;
  readonly frames: Buffer[];
  readonly chunks: Buffer[];
  header?: Omit<Message, 'body'>;
  missing: number;
}

/** Decodes one direction of a connection. Chunks may end anywhere. */
export class CommandReader {
  readonly #onCommand: (command: AmqpCommand) => void;
  readonly #unfinished = new Map<number, Unfinished>();
  #awaitsGreeting: boolean;
  #unread: Buffer = Buffer.alloc(0);
  #offset = 0;

  constructor(side: 'client' | 'server', onCommand: (command: AmqpCommand) => void) {
    this.#awaitsGreeting = side === 'client';
    this.#onCommand = onCommand;
  }

  /** @throws RangeError if the bytes are not AMQP 0-9-1 or exceed a limit. The reader must not be used afterward. */
  push(chunk: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, chunk]);
    while (this.#unread.length >= greeting.length) {
      const length = this.#awaitsGreeting ? greeting.length : headerLength + this.#unread.readUInt32BE(3) + 1;
      if (length > limits.frame + headerLength + 1) throw new RangeError(`A frame exceeds ${limits.frame} bytes.`);
      if (this.#unread.length < length) return;
      const frame = this.#unread.subarray(0, length);
      this.#unread = this.#unread.subarray(length);
      this.#read(frame);
      this.#offset += length;
    }
  }

  #read(bytes: Buffer): void {
    const plain = { ...defaults, name: 'other', channel: 0, bytes, offset: this.#offset } as const;
    const isValid = this.#awaitsGreeting ? bytes.equals(greeting) : bytes.at(-1) === frameEnd;
    if (!isValid) throw new RangeError('The traffic is not AMQP 0-9-1.');
    const [type, channel] = [bytes[0], bytes.readUInt16BE(1)];
    const reader = new FieldReader(bytes, headerLength, bytes.length - 1);
    const unfinished = this.#unfinished.get(channel);
    if (this.#awaitsGreeting) {
      this.#awaitsGreeting = false;
      this.#onCommand(plain);
    } else if (type === frameTypes.heartbeat) this.#onCommand({ ...plain, name: 'heartbeat' });
    else if (unfinished) this.#continue(unfinished, bytes, reader);
    else if (type === frameTypes.method) {
      const name = names.get(reader.int());
      const command: AmqpCommand = { ...plain, channel, ...(name && { ...readFields(reader, name), name }) };
      if (!withContent.includes(command.name)) this.#onCommand(command);
      else this.#unfinished.set(channel, { command, frames: [bytes], chunks: [], missing: 0 });
    } else throw new RangeError('A frame is out of place.');
  }

  #continue(unfinished: Unfinished, frame: Buffer, reader: FieldReader): void {
    const { command, frames, chunks, header } = unfinished;
    if (frame[0] !== (header ? frameTypes.body : frameTypes.header)) throw new RangeError('A frame is out of place.');
    frames.push(frame);
    if (header) {
      unfinished.missing -= reader.remaining;
      chunks.push(reader.take(reader.remaining));
    } else {
      reader.skip(4);
      unfinished.missing = Number(reader.long());
      if (unfinished.missing > limits.message) throw new RangeError(`A message exceeds ${limits.message} bytes.`);
      unfinished.header = readProperties(reader);
    }
    if (unfinished.missing > 0) return;
    this.#unfinished.delete(command.channel);
    const message = { ...unfinished.header, body: Buffer.concat(chunks) };
    this.#onCommand({ ...command, message, bytes: Buffer.concat(frames) });
  }
}
