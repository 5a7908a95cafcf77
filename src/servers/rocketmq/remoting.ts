/**
 * RocketMQ's Remoting protocol, with JSON headers. The official Node client is not used because its gRPC protocol
 * requires two more JVMs, and it discovers addresses that bypass the lab's links.
 * Source: RemotingCommand.java and RequestCode.java in github.com/apache/rocketmq, 5.3.3
 */
import { connect, type Socket } from 'node:net';
import type { Address } from '../network/link.ts';

export const requests = {
  pull: 11,
  readOffset: 14,
  storeOffset: 15,
  figures: 28,
  lastOffset: 30,
  heartbeat: 34,
  end: 37,
  check: 39,
  send: 310,
  resume: 323,
} as const;

export interface Frame {
  /** In a request, this code is the request type. In a response, it is the status (0 means success). */
  readonly code: number;
  readonly remark?: string;
  readonly extFields?: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** An error response from the broker. */
export class Refusal extends Error {
  override readonly name = 'ReplyError';
}

/** Response codes that are not errors: success, no new message, retry immediately, and no stored offset. */
const harmless = [0, 19, 20, 22];
const responseFlag = 1;
/** The broker's numeric code for client version 5.0.0. */
const version = 413;
/** Request timeout in milliseconds. */
const limit = 8000;

/** A connection to a broker. It never reconnects. */
export class Remoting {
  /** Resolves with the reason when the connection closes. */
  readonly ended: Promise<Error>;
  readonly #socket: Socket;
  readonly #waiting = new Map<number, PromiseWithResolvers<Frame>>();
  #bytes = Buffer.alloc(0);
  #nextRequestId = 0;

  /** @param onRequest Called for each request that the broker initiates. */
  constructor({ host, port }: Address, onRequest: (frame: Frame) => void = () => {}) {
    const socket = connect({ host, port, noDelay: true });
    this.#socket = socket;
    socket.on('error', () => {
      // The 'close' handler reports the error.
    });
    socket.on('data', (bytes) => {
      try {
        this.#receive(bytes, onRequest);
      } catch (error) {
        socket.destroy(error as Error);
      }
    });
    this.ended = new Promise((resolve) =>
      socket.once('close', () => resolve(socket.errored ?? new Error('Connection is closed.'))),
    );
    void this.ended.then((why) => {
      for (const { reject } of this.#waiting.values()) reject(why);
    });
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  /**
   * Sends a request and returns the response.
   * @throws Refusal if the broker returns an error.
   * @throws Error if the connection fails or the request times out.
   */
  async ask(
    request: keyof typeof requests,
    fields: Readonly<Record<string, string | number | boolean>>,
    body = '',
  ): Promise<Frame> {
    if (!this.isOpen) throw await this.ended;
    const opaque = this.#nextRequestId++;
    const extFields = Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, String(value)]));
    const header = JSON.stringify({ code: requests[request], language: 'OTHER', version, opaque, flag: 0, extFields });
    const frame = Buffer.concat([Buffer.alloc(8), Buffer.from(header), Buffer.from(body)]);
    frame.writeInt32BE(frame.length - 4);
    frame.writeInt32BE(Buffer.byteLength(header), 4);
    const waiting = Promise.withResolvers<Frame>();
    this.#waiting.set(opaque, waiting);
    this.#socket.write(frame);
    const timer = setTimeout(() => this.#socket.destroy(new Error(`No reply within ${limit} ms.`)), limit);
    try {
      const response = await waiting.promise;
      if (!harmless.includes(response.code)) throw new Refusal(`${response.remark ?? 'Refused'} (${response.code})`);
      return response;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(opaque);
    }
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(more: Buffer, onRequest: (frame: Frame) => void): void {
    this.#bytes = Buffer.concat([this.#bytes, more]);
    while (this.#bytes.length >= 8 && this.#bytes.length >= 4 + this.#bytes.readInt32BE()) {
      const [headerEnd, end] = [8 + this.#bytes.readUIntBE(5, 3), 4 + this.#bytes.readInt32BE()];
      const { flag, opaque, ...header } = JSON.parse(this.#bytes.toString('utf8', 8, headerEnd));
      const frame = { ...header, body: this.#bytes.subarray(headerEnd, end) };
      this.#bytes = this.#bytes.subarray(end);
      if (flag & responseFlag) this.#waiting.get(opaque)?.resolve(frame);
      else onRequest(frame);
    }
  }
}
