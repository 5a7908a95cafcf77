/** A loopback TCP proxy in front of one sandbox server. It forwards bytes unchanged and reports the decoded traffic. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import type { InspectedKind } from '../../common/protocol/inspector/records.ts';
import { type Address, Link } from '../../servers/network/link.ts';
import { reset } from '../../servers/network/pipe.ts';
import type { Backlog } from '../backlog.ts';
import type { ClientIdentity, TrafficSink } from '../traffic.ts';
import type { ClientFaults } from './client-faults.ts';
import { Budget, limits } from './decoding-budget.ts';
import { Reporter } from './traffic-reporter.ts';

export interface ProxyOptions {
  readonly server: string;
  readonly kind: InspectedKind;
  /** 0 selects any free port. */
  readonly port: number;
  /**
   * Returns the server's address. It is called for every connection, because the port can change when the server
   * restarts.
   */
  target(): Address;
  /**
   * Identifies the client that opened a connection. Implementations must enforce a timeout, because the connection is
   * blocked until the promise settles.
   */
  identify(clientPort: number, proxyPort: number): Promise<ClientIdentity>;
  readonly faults: ClientFaults;
  readonly sink: TrafficSink;
  /** The inspection's clock, in nanoseconds. */
  now(): number;
  readonly backlog: Pick<Backlog, 'add' | 'run'>;
  /** Receives errors thrown by `sink`, `identify` and `target`, for logging. */
  onError?(error: unknown): void;
}

/** State shared by all of a client's connections. */
interface Route {
  readonly link: Link;
  readonly budget: Budget;
  sockets: number;
}

/**
 * Number of recent sessions whose passwords are kept. A password cannot be discarded on disconnect, because a session
 * outlives its connection.
 */
const maxSessions = 10_000;

const readBuffer = Buffer.allocUnsafe(64 * 1024);

/**
 * Connects to the server using a shared read buffer. By default, Node allocates native memory for every read, which is
 * slower than copying replies from a shared buffer.
 */
function connectToServer({ host, port }: Address): Socket {
  const callback = (length: number): boolean => {
    socket.emit('data', Buffer.from(readBuffer.subarray(0, length)));
    return true;
  };
  const socket = connect({ host, port, noDelay: true, allowHalfOpen: true, onread: { buffer: readBuffer, callback } });
  return socket;
}

export class SandboxProxy {
  readonly port: number;
  readonly #options: ProxyOptions;
  readonly #listener: Server;
  readonly #routes = new Map<string, Route>();
  readonly #sockets = new Set<Socket>();
  readonly #sessionPasswords = new Map<string, Uint8Array>();
  readonly #budgets = { server: new Budget(limits.server), locks: new Budget(limits.locks) };
  readonly #unsubscribe: () => void;

  private constructor(options: ProxyOptions, listener: Server) {
    this.port = (listener.address() as AddressInfo).port;
    this.#options = options;
    this.#listener = listener;
    this.#unsubscribe = options.faults.subscribe((client) => this.#applyFaults(client));
    listener.on('error', (error) => options.onError?.(error));
    listener.on('connection', (socket) =>
      this.#accept(socket).catch((error: unknown) => {
        reset(socket);
        options.onError?.(error);
      }),
    );
  }

  /** @throws Error with code EADDRINUSE when the port is taken */
  static async open(options: ProxyOptions): Promise<SandboxProxy> {
    const listener = createServer({ noDelay: true, allowHalfOpen: true, pauseOnConnect: true });
    await once(listener.listen(options.port, '127.0.0.1'), 'listening');
    return new SandboxProxy(options, listener);
  }

  /** Returns the password needed to take over and close a ZooKeeper session ('0x…'). */
  sessionPassword(session: string): Uint8Array | undefined {
    return this.#sessionPasswords.get(session);
  }

  /** Closes the port and all connections. Safe to call twice. */
  async close(): Promise<void> {
    this.#unsubscribe();
    await Promise.all([
      new Promise((resolve) => this.#listener.close(resolve)),
      ...Array.from(this.#sockets, (socket) => new Promise((resolve) => socket.destroy().once('close', resolve))),
    ]);
  }

  async #accept(client: Socket): Promise<void> {
    const options = this.#options;
    this.#track(client);
    const clientPort = client.remotePort ?? 0;
    const identity = await options.identify(clientPort, this.port).catch((error: unknown): ClientIdentity => {
      options.onError?.(error);
      return { id: 'unknown' };
    });
    if (client.destroyed) return;
    const server = connectToServer(options.target());
    this.#track(server);
    const { link, budget } = this.#joinRoute(identity.id, [client, server]);
    const reporter = new Reporter({
      ...options,
      connection: { server: options.server, kind: options.kind, client: identity, clientPort },
      budgets: { ...this.#budgets, client: budget },
      onSessionPassword: (session, password) => {
        const passwords = this.#sessionPasswords.set(session, password);
        if (passwords.size > maxSessions) passwords.delete(passwords.keys().next().value ?? '');
      },
    });
    // The session lasts until the server ends it, which can be long after the client has gone.
    server.once('end', () => reporter.close()).once('close', () => reporter.close());
    link.carry(client, server, {
      requests: { lingers: true, onSent: (bytes) => reporter.decode('fromClient', bytes) },
      replies: {
        lingers: true,
        intercept(bytes, forward) {
          if (!reporter.droppedReply) {
            forward(bytes);
            return reporter.decode('fromServer', bytes);
          }
          reporter.decode('fromServer', bytes);
          if (reporter.droppedReply === 'pending') return forward(bytes);
          reset(client);
          reset(server);
        },
      },
    });
    client.resume();
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    socket.on('error', () => {
      // No cleanup is needed here. If this socket is part of a link, the link resets the other socket. If not, the
      // other socket does not exist yet.
    });
  }

  #joinRoute(client: string, sockets: readonly Socket[]): Route {
    const route = this.#routes.get(client) ?? {
      link: new Link(client, this.#options.target),
      budget: new Budget(limits.client),
      sockets: 0,
    };
    this.#routes.set(client, route);
    if (route.sockets === 0) this.#applyFaults(client);
    for (const socket of sockets) {
      route.sockets++;
      socket.once('close', () => {
        if (--route.sockets === 0) this.#routes.delete(client);
      });
    }
    return route;
  }

  #applyFaults(client: string): void {
    const link = this.#routes.get(client)?.link;
    const { cut, delayMs } = this.#options.faults.of(client);
    link?.delay(delayMs);
    if (cut) link?.cut();
    // Defer releasing the buffered chunks. This method can run during decoding, and the decoder is not reentrant.
    else queueMicrotask(() => this.#options.faults.of(client).cut || link?.flow());
  }
}
