/** Decodes the requests and responses of one ZooKeeper connection. */
import type { DecodedReply, Decoder, DecoderListener } from '../../instrumentation/wire/decoder.ts';
import { FieldReader } from '../../instrumentation/wire/field-reader.ts';
import { type Framing, MessageSplitter } from '../../instrumentation/wire/message-splitter.ts';
import { zooKeeperError } from './errors.ts';
import { type Operation, operations, text } from './operations.ts';
import { notifyWatch } from './protocol.ts';

/** Reserved request IDs. */
export const xids = { event: -1, ping: -2 } as const;
const opcodes = { error: -1, multi: 14, closeSession: -11 } as const;
/** Maximum message length in bytes. This value is four times the server's default limit. */
const maxLength = 4 * 2 ** 20;

export const framing: Framing = {
  maxKept: maxLength,
  lengthAt(bytes, start) {
    if (start + 4 > bytes.length) return undefined;
    const length = 4 + bytes.readUInt32BE(start);
    if (length > maxLength) throw new RangeError(`Invalid message length ${length}.`);
    return length;
  },
};

type OnResponse = (fields: FieldReader, error: number) => void;

function failure(error: number, path: string): DecodedReply {
  const { code, message } = zooKeeperError(error, path);
  return { error: { code, message } };
}

function operationOf(opcode: number): Operation {
  const operation = operations[opcode];
  if (!operation) throw new Error(`Unknown opcode ${opcode} in a multi.`);
  return operation;
}

/** Yields the opcode of each operation in a `multi` request or response. The caller must read each operation's body. */
function* partsOf(fields: FieldReader): Generator<number> {
  while (fields.remaining > 0) {
    const [opcode, isDone] = [fields.int(), fields.int(1), fields.int()];
    if (isDone) return;
    yield opcode;
  }
}

function multiReply(fields: FieldReader, paths: readonly string[]): DecodedReply {
  const value: unknown[] = [];
  for (const opcode of partsOf(fields)) {
    // When a multi request fails, the operations before the failed operation have error code 0.
    const error = opcode === opcodes.error ? fields.int() : undefined;
    if (error) return failure(error, paths[value.length] ?? '');
    value.push(error === undefined ? operationOf(opcode).result(fields) : null);
  }
  return { value };
}

export class ZooKeeperDecoder implements Decoder {
  readonly #listener: DecoderListener;
  readonly #client = new MessageSplitter(framing, (bytes, start, end) =>
    this.#onRequest(new FieldReader(bytes, start + 4, end)),
  );
  readonly #server = new MessageSplitter(framing, (bytes, start, end) =>
    this.#onResponse(new FieldReader(bytes, start + 4, end)),
  );
  /**
   * Response handlers by request ID. The map is bounded, because the server stops reading when too many requests are
   * outstanding.
   */
  readonly #pending = new Map<number, OnResponse | undefined>();
  #state: 'new' | 'connecting' | 'connected' = 'new';
  /** True for a command such as 'ruok', which gets a plain-text response. */
  #isFourLetterWord: boolean | undefined;

  constructor(listener: DecoderListener) {
    this.#listener = listener;
  }

  get offset(): number {
    return this.#client.offset;
  }

  get awaitsReply(): boolean {
    return this.#state === 'connecting' || this.#pending.size > 0;
  }

  fromClient(chunk: Buffer): void {
    this.#isFourLetterWord ??= /[a-z]/.test(chunk.toString('latin1', 0, 1));
    if (!this.#isFourLetterWord) this.#client.push(chunk);
  }

  fromServer(chunk: Buffer): void {
    if (!this.#isFourLetterWord) this.#server.push(chunk);
  }

  #onRequest(fields: FieldReader): void {
    if (this.#state === 'new') {
      this.#state = 'connecting';
      return;
    }
    const [xid, opcode] = [fields.int(), fields.int()];
    if (xid === xids.ping) return;
    if (opcode === opcodes.multi) this.#pending.set(xid, this.#reportMulti(fields));
    else if (opcode === opcodes.closeSession) this.#pending.set(xid, this.#reportClose());
    else this.#pending.set(xid, operations[opcode] && this.#report(operations[opcode], fields));
  }

  #report({ name, args: readArgs, result }: Operation, fields: FieldReader): OnResponse | undefined {
    const path = text(fields);
    // Client libraries read this node to find the other servers.
    if (path === '/zookeeper/config') return undefined;
    const args = [path, ...readArgs(fields)];
    const setsWatch = name !== 'set' && args.at(-1) === 'watch';
    if (!this.#listener.admit(setsWatch || name === 'create' || name === 'delete')) return undefined;
    const onReply = this.#listener.command({ operation: `zookeeper.${name}`, key: path, args, setsWatch });
    return (response, error) => {
      const reply = error === 0 ? { value: result(response) } : failure(error, path);
      onReply(name === 'exists' && reply.error?.code === 'NoNode' ? { value: null } : reply);
    };
  }

  #reportMulti(fields: FieldReader): OnResponse | undefined {
    if (!this.#listener.admit(true)) return undefined;
    const parts = Array.from(partsOf(fields), (opcode) => {
      const { name, args } = operationOf(opcode);
      return { operation: `zookeeper.${name}`, args: [text(fields), ...args(fields)] };
    });
    const paths = parts.map(({ args }) => String(args[0]));
    const onReply = this.#listener.command({ operation: 'zookeeper.multi', args: parts });
    return (response, error) => onReply(error === 0 ? multiReply(response, paths) : failure(error, ''));
  }

  #reportClose(): OnResponse | undefined {
    if (!this.#listener.admit(true)) return undefined;
    const onReply = this.#listener.command({ operation: 'zookeeper.close', args: [] });
    return (_, error) => onReply(error === 0 ? { value: null } : failure(error, ''));
  }

  #onResponse(fields: FieldReader): void {
    if (this.#state !== 'connected') {
      this.#state = 'connected';
      const [, timeout, id] = [fields.int(), fields.int(), fields.long()];
      if (timeout > 0) this.#listener.session?.(`0x${id.toString(16)}`, Uint8Array.from(fields.counted() ?? []));
      return;
    }
    const [xid, , error] = [fields.int(), fields.skip(8), fields.int()];
    if (xid === xids.event) {
      const [type, , path] = [fields.int(), fields.int(), text(fields)];
      notifyWatch((event) => this.#listener.watchFired?.(path, event.type), type, path);
      return;
    }
    const onResponse = this.#pending.get(xid);
    this.#pending.delete(xid);
    onResponse?.(fields, error);
  }
}
