/**
 * Gates before servers that tell one another where they are, and use TCP and UDP. Each server listens at an address of its
 * own on loopback and tells the others that of its gate; what comes there passes by us, to the same port of the server.
 */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { Link } from './link.ts';

/** What passes between two of them. `from` is undefined where nothing tells who it is. */
export interface PeerRouting {
  link(from: string | undefined, to: string, port: number): Promise<Link>;
  /** Whether a message gets through. */
  isOpen(from: string, to: string): boolean;
}

/** So many groups may find their addresses taken before it is given up. */
const tries = 5;

export class PeerGateways {
  readonly ports: readonly number[];
  readonly #members: readonly string[];
  /** The first three bytes of all their addresses. */
  readonly #block: string;
  readonly #passage: PeerRouting;
  readonly #listeners: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** By port and member. */
  readonly #messages = new Map<string, UdpSocket>();

  private constructor(members: readonly string[], ports: readonly number[], passage: PeerRouting) {
    const byte = (): number => 1 + Math.floor(Math.random() * 254);
    this.ports = ports;
    this.#members = members;
    this.#block = `127.${byte()}.${byte()}`;
    this.#passage = passage;
  }

  /** @throws the socket's error; its code is 'EADDRNOTAVAIL' where loopback has one address only, as on macOS */
  static async open(members: readonly string[], ports: readonly number[], passage: PeerRouting): Promise<PeerGateways> {
    for (let left = tries; ; left -= 1) {
      const gates = new PeerGateways(members, ports, passage);
      try {
        for (const member of members) for (const port of ports) await gates.#open(member, port);
        return gates;
      } catch (error) {
        await gates.close();
        if (left === 1 || (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      }
    }
  }

  /** Where a member listens itself. */
  own(member: string): string {
    return `${this.#block}.${1 + this.#members.indexOf(member)}`;
  }

  /** Where the others reach it. */
  of(member: string): string {
    return `${this.#block}.${101 + this.#members.indexOf(member)}`;
  }

  /** Breaks the connections that have come in, too. */
  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    for (const socket of this.#messages.values()) socket.close();
    for (const listener of this.#listeners) await new Promise<void>((resolve) => listener.close(() => resolve()));
  }

  async #open(member: string, port: number): Promise<void> {
    const listener = createServer({ noDelay: true, allowHalfOpen: true, pauseOnConnect: true }, (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket)).on('error', () => socket.destroy());
      this.#passage.link(this.#memberAt(socket.remoteAddress), member, port).then(
        (link) => {
          link.accept(socket);
          socket.resume();
        },
        () => socket.destroy(),
      );
    });
    listener.listen(port, this.of(member));
    await once(listener, 'listening');
    this.#listeners.push(listener);

    const messages = createSocket('udp4');
    this.#messages.set(`${port} ${member}`, messages);
    messages.bind(port, this.of(member));
    await once(messages, 'listening');
    messages.on('message', (message, { address }) => {
      const from = this.#memberAt(address);
      if (from === undefined || !this.#passage.isOpen(from, member)) return;
      // It goes out by the sender's gate, which is where an answer is to go.
      this.#messages.get(`${port} ${from}`)?.send(message, port, this.own(member));
    });
    messages.on('error', () => {});
  }

  #memberAt(address: string | undefined): string | undefined {
    return this.#members.find((member) => this.own(member) === address);
  }
}
