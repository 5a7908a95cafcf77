/**
 * RocketMQ's own protocol, with headers in JSON. The official client for Node speaks gRPC, which takes two more JVMs, and is
 * told addresses that lead around a lab's links.
 * Source: RemotingCommand.java and RequestCode.java of github.com/apache/rocketmq, 5.3.3
 */
import { connect, type Socket } from 'node:net';
import type { Address } from '../../network/link.ts';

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
  /** Of a request what it is, of an answer how it went: 0 is well. */
  readonly code: number;
  readonly remark?: string;
  readonly extFields?: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** The broker has answered with an error. */
export class Refusal extends Error {
  override readonly name = 'ReplyError';
}

/** Answers that say 'nothing there': no new message, ask again, no offset. */
const harmless = [0, 19, 20, 22];
const isAnswer = 1;
/** Of a client, as the broker numbers them: 5.0.0. */
const version = 413;
/** A broker that serves answers within this, ms. */
const limit = 8000;

/** One connection; once it has broken, it stays so. */
export class Remoting {
  /** Resolves with why it has ended. */
  readonly ended: Promise<Error>;
  readonly #socket: Socket;
  readonly #waiting = new Map<number, PromiseWithResolvers<Frame>>();
  #bytes = Buffer.alloc(0);
  #asked = 0;

  /** @param asked called with what the broker asks by itself */
  constructor({ host, port }: Address, asked: (frame: Frame) => void = () => {}) {
    const socket = connect({ host, port, noDelay: true });
    this.#socket = socket;
    socket.on('error', () => {
      // Its end tells.
    });
    socket.on('data', (bytes) => {
      try {
        this.#receive(bytes, asked);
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

  /** @throws Refusal; the connection's error */
  async ask(
    request: keyof typeof requests,
    fields: Readonly<Record<string, string | number | boolean>>,
    body = '',
  ): Promise<Frame> {
    if (!this.isOpen) throw await this.ended;
    const opaque = this.#asked++;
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
      const answer = await waiting.promise;
      if (!harmless.includes(answer.code)) throw new Refusal(`${answer.remark ?? 'Refused'} (${answer.code})`);
      return answer;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(opaque);
    }
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(more: Buffer, asked: (frame: Frame) => void): void {
    this.#bytes = Buffer.concat([this.#bytes, more]);
    while (this.#bytes.length >= 8 && this.#bytes.length >= 4 + this.#bytes.readInt32BE()) {
      const [headerEnd, end] = [8 + this.#bytes.readUIntBE(5, 3), 4 + this.#bytes.readInt32BE()];
      const { flag, opaque, ...header } = JSON.parse(this.#bytes.toString('utf8', 8, headerEnd));
      const frame = { ...header, body: this.#bytes.subarray(headerEnd, end) };
      this.#bytes = this.#bytes.subarray(end);
      if (flag & isAnswer) this.#waiting.get(opaque)?.resolve(frame);
      else asked(frame);
    }
  }
}
