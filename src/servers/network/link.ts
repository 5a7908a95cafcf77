/**
 * A TCP proxy that injects network faults between one client and one service. Each link has its own loopback port,
 * which stays the same when the service restarts.
 */
import { connect, createServer, type Server } from 'node:net';
import type { Duplex } from 'node:stream';
import { listenOnLoopback } from './listen.ts';
import { type Flow, Pipe, type PipeOptions, reset } from './pipe.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Connection {
  readonly client: Duplex;
  readonly server: Duplex;
  readonly requests: Pipe;
  readonly replies: Pipe;
}

/** Traffic direction: client to server (`requests`) or server to client (`replies`). */
export type Direction = 'requests' | 'replies';

/** Reads, and may change, the traffic of every connection that a link accepts. */
export interface Interceptor {
  connect(): Record<Direction, PipeOptions> & { close(): void };
  /** Ends the sessions that were opened through the link, if the server has sessions that outlive a connection. */
  expire?(server: Address): Promise<void>;
}

export class Link {
  readonly name: string;
  /** Applies to the connections that are accepted after it is set. */
  interceptor: Interceptor | undefined;
  readonly #listener: Server;
  readonly #target: () => Address;
  readonly #connections = new Set<Connection>();
  readonly #flows: Record<Direction, Flow> = {
    requests: { held: false, delay: 0 },
    replies: { held: false, delay: 0 },
  };

  /** Creates a link that does not listen on a port, for use with {@link accept} or {@link carry}. */
  constructor(name: string, target: () => Address, admits: () => boolean = () => true) {
    this.name = name;
    this.#target = target;
    this.#listener = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
      if (admits()) this.accept(socket);
      else reset(socket.on('error', () => {}));
    });
  }

  /**
   * Opens a link on a random port on 127.0.0.1.
   * @param target called for each new connection, so a service can restart on a different port
   * @param admits called for each new connection; returning false resets it, as if the service were down
   */
  static open(name: string, target: () => Address, admits?: () => boolean): Promise<Link> {
    return new Link(name, target, admits).listen();
  }

  /** Accepts connections on 127.0.0.1, by default on a random port. */
  async listen(port = 0): Promise<this> {
    await listenOnLoopback(this.#listener, port);
    return this;
  }

  get port(): number {
    const address = this.#listener.address();
    if (address === null || typeof address === 'string') throw new Error(`link ${this.name} is closed`);
    return address.port;
  }

  /** The address that new connections are forwarded to. */
  get target(): Address {
    return this.#target();
  }

  /** Returns the number of bytes queued in one direction. */
  waiting(direction: Direction): number {
    let bytes = 0;
    for (const connection of this.#connections) bytes += connection[direction].waiting;
    return bytes;
  }

  /**
   * Partitions the link by holding traffic in both directions. As with TCP over an unplugged cable, no connection is
   * refused and no data is lost. Call `flow` to heal the partition.
   */
  cut(): void {
    this.hold('requests');
    this.hold('replies');
  }

  /** Holds traffic in one direction. The TCP connections stay open. */
  hold(direction: Direction): void {
    this.#flows[direction].held = true;
  }

  /** Delivers the held traffic in order and resumes forwarding. */
  flow(direction?: Direction): void {
    for (const way of direction ? [direction] : (['requests', 'replies'] as const)) {
      this.#flows[way].held = false;
      for (const connection of this.#connections) connection[way].push();
    }
  }

  /** Resolves once traffic is being held in the given direction. Never resolves if no traffic arrives. */
  held(direction: Direction): Promise<void> {
    if ([...this.#connections].some((connection) => connection[direction].waiting > 0)) return Promise.resolve();
    return new Promise((resolve) => {
      this.#flows[direction].onHeld = resolve;
    });
  }

  /**
   * Like {@link held}, but waits for the reply to a request sent at or after `since`. Ignores replies to earlier
   * requests on other connections.
   * @param since a `performance.now()` timestamp
   */
  answered(since: number): Promise<void> {
    const isAnswered = ({ requests, replies }: Connection): boolean =>
      requests.lastAt >= since && replies.lastAt >= since;
    return new Promise((resolve) => {
      const check = (): void => {
        if ([...this.#connections].some(isAnswered)) resolve();
      };
      this.#flows.replies.onHeld = check;
      check();
    });
  }

  /** Delivers the traffic held so far, and keeps holding later traffic. */
  releaseHeld(direction: Direction): void {
    this.flow(direction);
    this.hold(direction);
  }

  /** Delays traffic by `ms` milliseconds in each direction, preserving its order. Pass 0 to remove the delay. */
  delay(ms: number): void {
    this.#flows.requests.delay = ms;
    this.#flows.replies.delay = ms;
  }

  /** Resets all connections, dropping any data in flight. New connections are still accepted. */
  sever(): void {
    for (const { client, server } of this.#connections) {
      reset(client);
      reset(server);
    }
    // Remove the connections without waiting for 'close' events, so that their queued bytes are no longer reported as
    // held.
    this.#connections.clear();
  }

  /** Connects a client socket to the link's target. The socket does not have to come from this link's listener. */
  accept(client: Duplex): void {
    const { host, port } = this.#target();
    const intercepted = this.interceptor?.connect();
    if (intercepted) client.once('close', intercepted.close);
    this.carry(client, connect({ host, port, noDelay: true, allowHalfOpen: true }), intercepted);
  }

  /** Routes an existing pair of sockets through the link. `server` must be connected to the link's target. */
  carry(client: Duplex, server: Duplex, options?: Record<Direction, PipeOptions>): void {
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
