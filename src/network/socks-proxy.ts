/**
 * A server's way out: a SOCKS proxy of ours, for one that connects to addresses which it has heard of from others and not
 * only to those that it was given. Source: RFC 1928, of which it speaks CONNECT, without authentication.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Address, Link } from './link.ts';
import { listenOnLoopback } from './listen.ts';

const version = 5;
/** Bytes of an address, by its kind (IPv4, IPv6); a name's length is told by its first byte. */
const lengths: Readonly<Record<number, number>> = { 1: 4, 4: 16 };
const reply = { granted: 0, refused: 5 } as const;

export class SocksProxy {
  readonly #listener: Server;
  readonly #route: (port: number) => Link | undefined;
  readonly #sockets = new Set<Socket>();

  private constructor(route: (port: number) => Link | undefined) {
    this.#route = route;
    this.#listener = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => void this.#accept(socket));
  }

  /**
   * Opens it on a random port of 127.0.0.1.
   * @param route the link that a connection to a port is to take, on whatever address of this machine; undefined: it is refused
   */
  static async open(route: (port: number) => Link | undefined): Promise<SocksProxy> {
    const exit = new SocksProxy(route);
    await listenOnLoopback(exit.#listener);
    return exit;
  }

  get port(): number {
    const address = this.#listener.address();
    if (address === null || typeof address === 'string') throw new Error('the exit is closed');
    return address.port;
  }

  /** Breaks the connections that it has made, too. */
  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    if (this.#listener.listening) await new Promise<void>((resolve) => this.#listener.close(() => resolve()));
  }

  async #accept(client: Socket): Promise<void> {
    this.#sockets.add(client);
    client.once('close', () => this.#sockets.delete(client));
    client.on('error', () => client.destroy());
    try {
      const link = this.#route(await requested(client));
      const server = link && (await connected(link.target));
      if (!link || !server) {
        client.end(answer(reply.refused)).resume();
      } else if (client.destroyed) {
        server.destroy();
      } else {
        client.write(answer(reply.granted));
        link.carry(client, server);
        client.resume();
      }
    } catch {
      client.destroy();
    }
  }
}

/** What a client says before it is let through. */
class HandshakeReader {
  readonly #socket: Socket;
  #bytes = Buffer.alloc(0);
  #ended = false;
  #wake = (): void => {};

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', this.#receive);
    for (const event of ['end', 'close']) socket.once(event, this.#end);
  }

  /** So many bytes, when they have come. @throws when they will not */
  async next(length: number): Promise<Buffer> {
    while (this.#bytes.length < length) {
      if (this.#ended) throw new Error('it has ended');
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const bytes = this.#bytes.subarray(0, length);
    this.#bytes = this.#bytes.subarray(length);
    return bytes;
  }

  /** It is over: what else has come is left to be read from the socket, which stands still until it is resumed. */
  over(): void {
    this.#socket.pause().off('data', this.#receive);
    if (this.#bytes.length > 0) this.#socket.unshift(this.#bytes);
  }

  readonly #receive = (bytes: Buffer): void => {
    this.#bytes = Buffer.concat([this.#bytes, bytes]);
    this.#wake();
  };

  readonly #end = (): void => {
    this.#ended = true;
    this.#wake();
  };
}

/** The port that the client wants to go to. @throws when it says something else, or nothing more */
async function requested(client: Socket): Promise<number> {
  const said = new HandshakeReader(client);
  const [greeting, methods] = await said.next(2);
  await said.next(methods ?? 0);
  client.write(Buffer.from([version, 0]));
  const [spoken, command, , kind = 0] = await said.next(4);
  if (greeting !== version || spoken !== version || command !== 1) throw new Error('not a CONNECT of SOCKS 5');
  await said.next(lengths[kind] ?? (await said.next(1))[0] ?? 0);
  const port = (await said.next(2)).readUInt16BE();
  said.over();
  return port;
}

/** undefined: nobody listens there. */
async function connected({ host, port }: Address): Promise<Socket | undefined> {
  const socket = connect({ host, port, noDelay: true, allowHalfOpen: true });
  try {
    await once(socket, 'connect');
    return socket;
  } catch {
    return undefined;
  }
}

function answer(status: number): Buffer {
  return Buffer.from([version, status, 0, 1, 0, 0, 0, 0, 0, 0]);
}
