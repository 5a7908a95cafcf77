/**
 * A SOCKS proxy for a server's outbound connections. Some servers discover addresses from their peers, so redirecting
 * only the configured addresses would miss connections. The proxy implements the CONNECT command of RFC 1928, without
 * authentication.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Address, Link } from './link.ts';
import { listenOnLoopback } from './listen.ts';

const version = 5;
/** Address length in bytes for each address type (1 is IPv4, 4 is IPv6). Domain names are length-prefixed instead. */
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
   * Opens the proxy on a random port on 127.0.0.1.
   * @param route returns the link for a destination port, regardless of the host, or undefined to refuse the connection
   */
  static async open(route: (port: number) => Link | undefined): Promise<SocksProxy> {
    const proxy = new SocksProxy(route);
    await listenOnLoopback(proxy.#listener);
    return proxy;
  }

  get port(): number {
    const address = this.#listener.address();
    if (address === null || typeof address === 'string') throw new Error('The SOCKS proxy is closed.');
    return address.port;
  }

  /** Closes the proxy and all its connections. */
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
        client.end(encodeReply(reply.refused)).resume();
      } else if (client.destroyed) {
        server.destroy();
      } else {
        client.write(encodeReply(reply.granted));
        link.carry(client, server);
        client.resume();
      }
    } catch {
      client.destroy();
    }
  }
}

/** Reads a client's SOCKS handshake. */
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

  /**
   * Waits for the next `length` bytes.
   * @throws Error if the connection ends first.
   */
  async next(length: number): Promise<Buffer> {
    while (this.#bytes.length < length) {
      if (this.#ended) throw new Error('The connection ended during the SOCKS handshake.');
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const bytes = this.#bytes.subarray(0, length);
    this.#bytes = this.#bytes.subarray(length);
    return bytes;
  }

  /** Finishes the handshake. Pauses the socket and puts any unread bytes back. */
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

/**
 * Performs the handshake and returns the destination port.
 * @throws Error if the handshake is invalid or incomplete.
 */
async function requested(client: Socket): Promise<number> {
  const handshake = new HandshakeReader(client);
  const [greeting, methods] = await handshake.next(2);
  await handshake.next(methods ?? 0);
  client.write(Buffer.from([version, 0]));
  const [requestVersion, command, , kind = 0] = await handshake.next(4);
  if (greeting !== version || requestVersion !== version || command !== 1)
    throw new Error('Expected a SOCKS 5 CONNECT request.');
  await handshake.next(lengths[kind] ?? (await handshake.next(1))[0] ?? 0);
  const port = (await handshake.next(2)).readUInt16BE();
  handshake.over();
  return port;
}

/** Connects to an address. Returns undefined if the connection fails. */
async function connected({ host, port }: Address): Promise<Socket | undefined> {
  const socket = connect({ host, port, noDelay: true, allowHalfOpen: true });
  try {
    await once(socket, 'connect');
    return socket;
  } catch {
    return undefined;
  }
}

function encodeReply(status: number): Buffer {
  return Buffer.from([version, status, 0, 1, 0, 0, 0, 0, 0, 0]);
}
