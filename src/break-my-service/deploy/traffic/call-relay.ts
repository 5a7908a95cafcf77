/** Relays one process's calls to one named service, so that a handler can intervene before and after each of them. */
import { Agent, createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import type { CommandOrigin } from '../../../servers/driver-hooks/record-reader.ts';
import type { Address, Link } from '../../../servers/network/link.ts';
import { streamPair } from '../../../servers/network/pipe.ts';
import type { Credentials } from '../isolation/credentials.ts';
import { type Call, type Callee, type CallResponse, type Deliver, newCall, type Receiver } from './call.ts';
import { contentOf, forward, keyInHeaders, maxHeaderSize, readBody, textOf } from './http-messages.ts';
import { callStatement } from './statements.ts';

export interface CallHandler {
  readonly link: Link;
  /** Returns the origin of the call that starts at a byte of the connection. */
  originAt(offset: number): CommandOrigin | undefined;
  /** Notes that the caller is sending a call that takes several exchanges. */
  expect(): void;
  /** The caller receives the response when the returned promise resolves. */
  pass(call: Call, origin: CommandOrigin | undefined, deliver: Deliver): Promise<CallResponse | undefined>;
}

const http1 = /^(?!PRI |CONNECT )[A-Z]+(?: \/| http:| ?$)/;
const stream = /^(?:upgrade: *websocket|accept: *text\/event-stream)/im;
/** How long a call that waited for a restart may delay the next one, in milliseconds. */
const turnLimit = 1000;

/** Returns whether a connection's first bytes begin an HTTP/1 request that has one response. */
export function isPlainCall(first: Buffer): boolean {
  const head = first.toString('latin1').split('\r\n\r\n', 1)[0] ?? '';
  return http1.test(head) && !stream.test(head);
}

export class CallRelay {
  /** Whether any traffic was not decoded, such as HTTPS or gRPC. */
  hasUndecoded = false;
  /** The address to which a link forwards the traffic that is not decoded. */
  target: Address = { host: '127.0.0.1', port: 0 };
  readonly #callee: Callee;
  readonly #credentials: Credentials;
  /** The last of the calls that wait for the callee to restart. */
  #backlog: Promise<unknown> | undefined;

  constructor(callee: Callee, credentials: Credentials) {
    this.#callee = callee;
    this.#credentials = credentials;
  }

  accept(socket: Socket, handler: CallHandler): void {
    socket.setNoDelay(true).on('error', () => {});
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first);
      if (isPlainCall(first)) this.#decode(socket, handler);
      else this.#tunnel(socket, handler.link).catch(() => socket.destroy());
    });
  }

  async #tunnel(socket: Socket, link: Link): Promise<void> {
    this.hasUndecoded = true;
    this.target = await this.#balance('', async (address) => address);
    if (!socket.destroyed) link.accept(socket.resume());
  }

  #decode(socket: Socket, handler: CallHandler): void {
    const [linkEnd, relayEnd] = streamPair();
    // A connection to the callee is reused only if the caller reuses its own, and not near the callee's idle timeout.
    const agent = new Agent({ keepAlive: true, timeout: 1000 });
    let offset = 0;
    const options = { keepAliveTimeout: 0, requireHostHeader: false, maxHeaderSize };
    const server = createServer(options, (request, response) => {
      const origin = handler.originAt(offset);
      request.once('end', () => {
        offset = socket.bytesRead;
      });
      this.#relay(request, response, agent, (call, deliver) => handler.pass(call, origin, deliver)).catch((error) => {
        this.#failed(error);
        handler.link.sever();
      });
    });
    // A single-threaded callee serves nobody else while a connection is open.
    const closeIdle = (): void => {
      if (socket.destroyed) for (const idle of Object.values(agent.freeSockets).flat()) idle?.destroy();
    };
    socket.once('close', closeIdle);
    agent.on('free', closeIdle);
    server.emit('connection', relayEnd);
    handler.link.carry(socket.resume(), linkEnd, { requests: { lingers: true }, replies: {} });
    relayEnd.once('close', () => linkEnd.readableEnded || socket.destroySoon());
  }

  async #relay(
    request: IncomingMessage,
    response: ServerResponse,
    agent: Agent,
    pass: (call: Call, deliver: Deliver) => Promise<CallResponse | undefined>,
  ): Promise<void> {
    const bytes = await readBody(request);
    const { method = '', url: path = '' } = request;
    const headers = Object.entries(request.headers).map(([name, value]): [string, string] => [name, String(value)]);
    const body = textOf(request, bytes);
    const idempotencyKey = this.#callee.keyOf?.(request, body) ?? keyInHeaders(request);
    this.#credentials.called(path, headers, body, idempotencyKey);
    if (this.#callee.isOutside) this.#credentials.calledOutside(path);
    const [call, close] = newCall({ method, path, body: contentOf(request, body), idempotencyKey });
    response.once('close', () => response.writableEnded || close());
    let deliveries = 0;
    const reply = await pass(call, (arrived) =>
      this.#inTurn(() =>
        this.#balance(callStatement(call, String).shape, async (address, receiver) => {
          arrived?.(receiver);
          const mayReuse = deliveries++ === 0 && !call.isClosed;
          const received = await forward(address, mayReuse && agent, request, bytes);
          this.#credentials.received(received.headers['set-cookie'], received.body);
          return received;
        }),
      ).catch((error) => this.#failed(error)),
    );
    if (!reply) throw new Error('The call has no response.');
    response.writeHead(reply.status, [...reply.rawHeaders]).end(reply.bytes);
  }

  async #balance<T>(route: string, send: (address: Address, receiver: Receiver) => Promise<T>): Promise<T> {
    return this.#callee.balance?.(route, send) ?? send(await this.#callee.address(), undefined);
  }

  /** Keeps the order of the calls that arrive during a restart, so that a crash does not also reorder them. */
  async #inTurn(send: () => Promise<CallResponse>): Promise<CallResponse> {
    const ready = this.#callee.address();
    if ((await Promise.race([ready, nextTurn()])) && !this.#backlog) return send();
    const turn = Promise.all([ready, this.#backlog]);
    const sent = turn.then(send);
    const done = Promise.race([sent, turn.then(() => delay(turnLimit, undefined, { ref: false }))])
      .catch(() => {})
      .then(() => {
        if (this.#backlog === done) this.#backlog = undefined;
      });
    this.#backlog = done;
    return sent;
  }

  #failed(error: unknown): undefined {
    this.hasUndecoded ||= error instanceof RangeError;
  }
}
