/** Reads the thread ID from MariaDB's handshake. Source: https://mariadb.com/kb/en/connection/ */
import type { Decoder } from '../../instrumentation/wire/decoder.ts';
import { FieldReader } from '../../instrumentation/wire/field-reader.ts';
import { type Framing, MessageSplitter } from '../../instrumentation/wire/message-splitter.ts';

const headerLength = 4;
const protocolVersion = 10;
/** COM_QUERY, COM_STMT_EXECUTE and COM_STMT_BULK_EXECUTE. */
const statementTypes: ReadonlySet<number | undefined> = new Set([0x03, 0x17, 0xfa]);

const framing: Framing = {
  maxKept: 256,
  lengthAt: (bytes, start) =>
    start + headerLength > bytes.length ? undefined : headerLength + bytes.readUIntLE(start, 3),
};

interface Listener {
  session(id: string): void;
  /** Called when a statement is sent. The returned function is called when its reply begins. */
  undecodedCommand(): (() => void) | undefined;
}

/** Detects when a statement is sent, but does not decode it. The proxy needs only this information to drop a reply. */
export class MariaDbDecoder implements Pick<Decoder, 'fromClient' | 'fromServer'> {
  readonly #listener: Listener;
  #handshake: MessageSplitter | undefined;
  #onReply: (() => void) | undefined;

  constructor(listener: Listener) {
    this.#listener = listener;
    this.#handshake = new MessageSplitter(framing, (bytes, start, end) => {
      this.#handshake = undefined;
      const fields = new FieldReader(bytes, start + headerLength, end);
      if (fields.int(1) !== protocolVersion) return;
      fields.terminated();
      listener.session(String(fields.take(4).readUInt32LE()));
    });
  }

  fromClient(chunk: Buffer): void {
    // A command's first packet has sequence number 0.
    if (chunk[3] === 0 && statementTypes.has(chunk[headerLength])) this.#onReply ??= this.#listener.undecodedCommand();
  }

  fromServer(chunk: Buffer): void {
    this.#handshake?.push(chunk);
    this.#onReply?.();
    this.#onReply = undefined;
  }
}
