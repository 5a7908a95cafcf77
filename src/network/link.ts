/**
 * The connection between one client and one service: a TCP proxy on a loopback port of its own that does not move
 * when the service restarts, and on which the network's faults can be placed.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { listenOnLoopback } from './listen.ts';
import { type Flow, Pipe, type PipeOptions, reset } from './pipe.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Connection {
  readonly client: Socket;
  readonly server: Socket;
  readonly requests: Pipe;
  readonly replies: Pipe;
}

/** Which way: what the client sends, what the server answers. */
export type Direction = 'requests' | 'replies';

export class Link {
  readonly name: string;
  readonly #listener: Server;
  readonly #target: () => Address;
  readonly #connections = new Set<Connection>();
  readonly #flows: Record<Direction, Flow> = {
    requests: { held: false, delay: 0 },
    replies: { held: false, delay: 0 },
  };

  /** A link without a port of its own, for use with {@link carry}. */
  constructor(name: string, target: () => Address, admits: () => boolean = () => true) {
    this.name = name;
    this.#target = target;
    this.#listener = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
      if (admits()) this.accept(socket);
      else reset(socket.on('error', () => {}));
    });
  }

  /**
   * Opens a link on a random port of 127.0.0.1.
   * @param target asked at each new connection, so a service may come back at another port
   * @param admits asked at each new connection; false resets it, as if the service were down
   */
  static async open(name: string, target: () => Address, admits?: () => boolean): Promise<Link> {
    const link = new Link(name, target, admits);
    await listenOnLoopback(link.#listener);
    return link;
  }

  get port(): number {
    const address = this.#listener.address();
    if (address === null || typeof address === 'string') throw new Error(`link ${this.name} is closed`);
    return address.port;
  }

  /** Where its connections lead at present. */
  get target(): Address {
    return this.#target();
  }

  /** Bytes that wait in the link, one way. */
  waiting(direction: Direction): number {
    let bytes = 0;
    for (const connection of this.#connections) bytes += connection[direction].waiting;
    return bytes;
  }

  /** A partition: nothing passes either way, nothing is refused, nothing is lost; as a cut cable under TCP. `flow` heals it. */
  cut(): void {
    this.hold('requests');
    this.hold('replies');
  }

  /** Keeps what goes one way; TCP itself stays up. */
  hold(direction: Direction): void {
    this.#flows[direction].held = true;
  }

  /** Lets what was held go, in order, and what comes after it. */
  flow(direction?: Direction): void {
    for (const way of direction ? [direction] : (['requests', 'replies'] as const)) {
      this.#flows[way].held = false;
      for (const connection of this.#connections) connection[way].push();
    }
  }

  /** Resolves when something waits one way because of a hold; never, when nothing comes. */
  held(direction: Direction): Promise<void> {
    if ([...this.#connections].some((connection) => connection[direction].waiting > 0)) return Promise.resolve();
    return new Promise((resolve) => {
      this.#flows[direction].onHeld = resolve;
    });
  }

  /**
   * As {@link held}, of a reply to what was asked since then: those on other connections, to earlier requests, do not count.
   * @param since as `performance.now()`
   */
  answered(since: number): Promise<void> {
    const isAnswered = ({ requests, replies }: Connection): boolean =>
      requests.lastAt >= since && replies.lastAt >= since;
    return new Promise((resolve) => {
      const look = (): void => {
        if ([...this.#connections].some(isAnswered)) resolve();
      };
      this.#flows.replies.onHeld = look;
      look();
    });
  }

  /** Lets through what waits because of a hold; what comes after it is held again. */
  releaseHeld(direction: Direction): void {
    this.flow(direction);
    this.hold(direction);
  }

  /** Every byte arrives so many ms later, each way; order is kept. 0 ends it. */
  delay(ms: number): void {
    this.#flows.requests.delay = ms;
    this.#flows.replies.delay = ms;
  }

  /** Resets all connections; what was under way is lost. New connections are taken again. */
  sever(): void {
    for (const { client, server } of this.#connections) {
      reset(client);
      reset(server);
    }
    // What they have held is held no more, though their sockets say so only later.
    this.#connections.clear();
  }

  /** Connects somebody to the link's target, who has come by its port or by another way. */
  accept(client: Socket): void {
    const { host, port } = this.#target();
    this.carry(client, connect({ host, port, noDelay: true, allowHalfOpen: true }));
  }

  /** Has a connection pass here that was not made by the link: between `client` and `server`, which is at its target. */
  carry(client: Socket, server: Socket, options?: Record<Direction, PipeOptions>): void {
    const connection: Connection = {
      client,
      server,
      requests: new Pipe(client, server, this.#flows.requests, options?.requests),
      replies: new Pipe(server, client, this.#flows.replies, options?.replies),
    };
    this.#connections.add(connection);
    let open = 2;
    const closed = (): void => {
      open -= 1;
      if (open === 0) this.#connections.delete(connection);
    };
    client.once('close', closed);
    server.once('close', closed);
  }

  async close(): Promise<void> {
    for (const { client, server } of this.#connections) {
      client.destroy();
      server.destroy();
    }
    if (this.#listener.listening) await new Promise<void>((resolve) => this.#listener.close(() => resolve()));
  }
}
