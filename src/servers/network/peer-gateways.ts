/**
 * TCP and UDP gateways for servers that advertise their addresses to each other. Each server listens on its own
 * loopback address but advertises its gateway's address instead. The gateway forwards traffic to the same port on the
 * server.
 */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { Link } from './link.ts';

/** Controls the traffic between two members. `from` is undefined if the sender cannot be identified. */
export interface PeerRouting {
  link(from: string | undefined, to: string, port: number): Promise<Link>;
  /** Returns whether UDP datagrams are delivered between two members. */
  isOpen(from: string, to: string): boolean;
}

/** Maximum number of attempts to find an unused address block. */
const maxAttempts = 5;

export class PeerGateways {
  readonly ports: readonly number[];
  readonly #members: readonly string[];
  /** The first three octets, shared by all member and gateway addresses. */
  readonly #block: string;
  readonly #routing: PeerRouting;
  readonly #listeners: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** UDP sockets, keyed by port and member. */
  readonly #messages = new Map<string, UdpSocket>();

  private constructor(members: readonly string[], ports: readonly number[], routing: PeerRouting) {
    const byte = (): number => 1 + Math.floor(Math.random() * 254);
    this.ports = ports;
    this.#members = members;
    this.#block = `127.${byte()}.${byte()}`;
    this.#routing = routing;
  }

  /**
   * Opens a gateway for each member.
   * @throws the socket's error if binding fails. The code is 'EADDRNOTAVAIL' if there is only one loopback address, as
   * on macOS.
   */
  static async open(members: readonly string[], ports: readonly number[], routing: PeerRouting): Promise<PeerGateways> {
    for (let left = maxAttempts; ; left -= 1) {
      const gateways = new PeerGateways(members, ports, routing);
      try {
        for (const member of members) for (const port of ports) await gateways.#open(member, port);
        return gateways;
      } catch (error) {
        await gateways.close();
        if (left === 1 || (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      }
    }
  }

  /** Returns the address that a member listens on. */
  own(member: string): string {
    return `${this.#block}.${1 + this.#members.indexOf(member)}`;
  }

  /** Returns the address of a member's gateway, which its peers connect to. */
  of(member: string): string {
    return `${this.#block}.${101 + this.#members.indexOf(member)}`;
  }

  /** Closes the gateways and all accepted connections. */
  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    for (const socket of this.#messages.values()) socket.close();
    for (const listener of this.#listeners) await new Promise<void>((resolve) => listener.close(() => resolve()));
  }

  async #open(member: string, port: number): Promise<void> {
    const listener = createServer({ noDelay: true, allowHalfOpen: true, pauseOnConnect: true }, (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket)).on('error', () => socket.destroy());
      this.#routing.link(this.#memberAt(socket.remoteAddress), member, port).then(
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
      if (from === undefined || !this.#routing.isOpen(from, member)) return;
      // Forward the datagram from the sender's gateway, so that the response also passes through that gateway.
      this.#messages.get(`${port} ${from}`)?.send(message, port, this.own(member));
    });
    messages.on('error', () => {});
  }

  #memberAt(address: string | undefined): string | undefined {
    return this.#members.find((member) => this.own(member) === address);
  }
}
