/**
 * `node-zookeeper-client` with promises, types and ends: the only module that knows it. For the lab's own use.
 * Source: node-zookeeper-client 1.1.3, which has no types and tries to connect for ever.
 */
import type { Socket } from 'node:net';
import { NoAnswer, within } from '../limit.ts';
import type { Endpoint } from '../service.ts';
import { openSocket, type SecureEndpoint } from '../socket.ts';

export interface NodeStat {
  /** Session that an ephemeral node belongs to; zeros for a persistent one. */
  readonly ephemeralOwner: Buffer;
  /** Transaction that created the node: the order in which nodes came. */
  readonly czxid: Buffer;
  readonly version: number;
}

export interface FullNodeStat extends NodeStat {
  /** Creation time in milliseconds since the epoch. */
  readonly ctime: Buffer;
  readonly dataLength: number;
  readonly numChildren: number;
}

/** What a watch that was set by `children` or `data` tells, once. */
export type Watcher = (event: { readonly name: string; readonly path: string }) => void;

interface Exception extends Error {
  readonly name: string;
}
type Done<T extends unknown[]> = (error: Exception | null, ...results: T) => void;

interface RawClient {
  connect(): void;
  close(): void;
  once(event: 'connected' | 'disconnected' | 'expired', listener: () => void): void;
  create(path: string, data: Buffer, mode: number, done: Done<[string]>): void;
  remove(path: string, version: number, done: Done<[]>): void;
  setData(path: string, data: Buffer, version: number, done: Done<[NodeStat]>): void;
  getChildren(path: string, watcher: Watcher | undefined, done: Done<[string[]]>): void;
  getData(path: string, watcher: Watcher | undefined, done: Done<[Buffer | undefined, NodeStat]>): void;
  exists(path: string, done: Done<[FullNodeStat | null]>): void;
  addAuthInfo(scheme: string, auth: Buffer): void;
  readonly connectionManager: ConnectionManager;
}

interface ConnectionManager {
  socket?: Socket;
  connectTimeoutHandler?: NodeJS.Timeout;
  connect(): void;
  setState(state: number): void;
  onSocketConnected(): void;
  onSocketData(chunk: Buffer): void;
  onSocketDrain(): void;
  onSocketClosed(): void;
}

const connectingState = 1;
const clientOptions = { sessionTimeout: 10_000, spinDelay: 50, retries: 0 };

async function loadModule(): Promise<RawModule> {
  return ((await import('node-zookeeper-client' as string)) as { default: RawModule }).default;
}

interface RawModule {
  createClient(address: string, options: { sessionTimeout: number; spinDelay: number; retries: number }): RawClient;
  readonly CreateMode: { readonly PERSISTENT: number; readonly EPHEMERAL: number };
}

/** One session. Every operation rejects after `limit` ms without an answer. */
export class ZooKeeperSession {
  readonly #client: RawClient;
  readonly #module: RawModule;
  readonly #limit: number;
  /** Why the connection of {@link openOnce} ended. */
  #failure: Error | undefined;

  private constructor(module: RawModule, client: RawClient, limit: number) {
    this.#module = module;
    this.#client = client;
    this.#limit = limit;
  }

  /** Connects within `limit` ms, or ends all it has begun and throws. */
  static async open(endpoint: Endpoint, limit = 4000): Promise<ZooKeeperSession> {
    const module = await loadModule();
    const host = endpoint.host.includes(':') ? `[${endpoint.host}]` : endpoint.host;
    const client = module.createClient(`${host}:${endpoint.port}`, clientOptions);
    const session = new ZooKeeperSession(module, client, limit);
    const connected = new Promise<void>((resolve) => client.once('connected', resolve));
    client.connect();
    try {
      await within(limit, connected, () => new NoAnswer('no session'));
      return session;
    } catch (error) {
      session.#destroy();
      throw error;
    }
  }

  /**
   * Opens a session that never reconnects, with digest authentication and `database` as its chroot. The socket is opened
   * here because the library supports neither TLS nor IPv6, and discards socket errors.
   * @throws the socket's error
   */
  static async openOnce(endpoint: SecureEndpoint, limit = 4000): Promise<ZooKeeperSession> {
    const module = await loadModule();
    const client = module.createClient(`unused${endpoint.database ?? ''}`, clientOptions);
    const session = new ZooKeeperSession(module, client, limit);
    if (endpoint.user) client.addAuthInfo('digest', Buffer.from(`${endpoint.user}:${endpoint.password ?? ''}`));
    const { promise: connected, resolve, reject } = Promise.withResolvers<void>();
    client.once('connected', resolve);
    const manager = client.connectionManager;
    manager.connect = () => {};
    manager.setState(connectingState);
    const socket = openSocket(endpoint, () => manager.onSocketConnected());
    manager.socket = socket;
    socket.on('drain', () => manager.onSocketDrain());
    socket.on('data', (chunk: Buffer) => {
      try {
        manager.onSocketData(chunk);
      } catch (error) {
        // The library throws on other protocols and on error codes that it does not know.
        socket.destroy(error as Error);
      }
    });
    socket.on('error', (error: Error) => {
      session.#failure ??= error;
    });
    socket.on('close', () => {
      session.#failure ??= new Error('Connection closed');
      reject(session.#failure);
      manager.onSocketClosed();
    });
    try {
      await within(limit, connected, () => new NoAnswer());
      return session;
    } catch (error) {
      session.#destroy();
      throw error;
    }
  }

  /** Null when the node does not exist. */
  stat(path: string): Promise<FullNodeStat | null> {
    return this.#ask((done: Done<[FullNodeStat | null]>) => this.#client.exists(path, done));
  }

  /** Calls the listener once when the connection breaks, whether or not the session lives on. */
  onBroken(listener: () => void): void {
    this.#client.once('disconnected', listener);
  }

  create(path: string, data: string, kind: 'persistent' | 'ephemeral'): Promise<string> {
    const { EPHEMERAL, PERSISTENT } = this.#module.CreateMode;
    const mode = kind === 'ephemeral' ? EPHEMERAL : PERSISTENT;
    return this.#ask((done: Done<[string]>) => this.#client.create(path, Buffer.from(data), mode, done));
  }

  async set(path: string, data: string): Promise<void> {
    await this.#ask((done: Done<[NodeStat]>) => this.#client.setData(path, Buffer.from(data), -1, done));
  }

  remove(path: string, version = -1): Promise<void> {
    return this.#ask((done: Done<[]>) => this.#client.remove(path, version, done)) as Promise<never>;
  }

  /** @throws an error named 'NO_NODE' where there is none, as does `data` */
  children(path: string, watcher?: Watcher): Promise<string[]> {
    return this.#ask((done: Done<[string[]]>) => this.#client.getChildren(path, watcher, done));
  }

  async data(path: string, watcher?: Watcher): Promise<{ readonly data: string; readonly stat: NodeStat }> {
    const { promise, resolve, reject } = Promise.withResolvers<{ data: string; stat: NodeStat }>();
    this.#client.getData(path, watcher, (error, data, stat) =>
      error ? reject(error) : resolve({ data: data?.toString('utf8') ?? '', stat }),
    );
    return within(this.#limit, promise, () => new NoAnswer());
  }

  /** Ends the session at the server, within 500 ms; whatever happens, nothing of it remains here. */
  async close(): Promise<void> {
    if (this.#failure) return;
    const closed = new Promise<void>((resolve) => this.#client.once('disconnected', resolve));
    this.#client.close();
    await within(500, closed, () => new NoAnswer()).catch(() => {});
    this.#destroy();
  }

  /** The library has no way to stop trying. */
  #destroy(): void {
    const manager = this.#client.connectionManager;
    manager.connect = () => {};
    clearTimeout(manager.connectTimeoutHandler);
    manager.socket?.destroy();
  }

  #ask<T>(call: (done: (error: Exception | null, result?: T) => void) => void): Promise<T> {
    if (this.#failure) return Promise.reject(this.#failure);
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    call((error, result) => (error ? reject(error) : resolve(result as T)));
    return within(this.#limit, promise, () => this.#failure ?? new NoAnswer());
  }
}

/** The library's name of an error ('NO_NODE'), '' where it has none. */
export function errorName(error: unknown): string {
  return error instanceof Error ? error.name : '';
}
