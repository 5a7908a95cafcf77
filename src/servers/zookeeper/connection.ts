/** A ZooKeeper session for observers, samplers and resets: `node-zookeeper-client` with promises and timeouts. */

import { hostAndPort } from '../../common/inspector/server-url.ts';
import { closeOnError } from '../../common/platform/close-resource.ts';
import { NoResponseError, within } from '../../common/platform/timeouts.ts';
import type { Endpoint } from '../core/admin.ts';
import { openSocket, type SecureEndpoint } from '../core/tls-socket.ts';
import {
  type Done,
  loadClientFactory,
  type RawClient,
  type RawError,
  type RawStat,
  type RawWatch,
} from './connector/node-zookeeper-client.ts';
import { modeFlags } from './connector/protocol.ts';

const connectingState = 1;
const sessionTimeout = 10_000;

/** A ZooKeeper session in which every operation times out after `limit` ms. */
export class ZooKeeperSession {
  readonly #client: RawClient;
  readonly #limit: number;
  /** The error that closed a connection opened by {@link openOnce}. */
  #failure: Error | undefined;

  private constructor(client: RawClient, limit: number) {
    this.#client = client;
    this.#limit = limit;
  }

  /** Opens a session. If that takes longer than `limit` ms, abandons the connection attempt and throws. */
  static async open(endpoint: Endpoint, limit = 4000): Promise<ZooKeeperSession> {
    const createClient = await loadClientFactory();
    const client = createClient(hostAndPort(endpoint), sessionTimeout);
    const session = new ZooKeeperSession(client, limit);
    const connected = new Promise<void>((resolve) => client.once('connected', resolve));
    client.connect();
    await closeOnError(
      within(limit, connected, () => new NoResponseError('no session')),
      () => session.#destroy(),
    );
    return session;
  }

  /**
   * Opens a session that never reconnects, with digest authentication and `database` as its chroot. The socket is
   * opened here because the library supports neither TLS nor IPv6, and discards socket errors.
   * @throws the socket error if the connection fails.
   */
  static async openOnce(endpoint: SecureEndpoint, limit = 4000): Promise<ZooKeeperSession> {
    const createClient = await loadClientFactory();
    const client = createClient(`unused${endpoint.database ?? ''}`, sessionTimeout);
    const session = new ZooKeeperSession(client, limit);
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
        // The library throws if it receives data in another protocol or an unrecognized error code.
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
    await closeOnError(within(limit, connected), () => session.#destroy());
    return session;
  }

  /** Returns the node's metadata, or null if the node does not exist. */
  stat(path: string): Promise<RawStat | null> {
    return this.#request((done: Done<[RawStat | null]>) => this.#client.exists(path, undefined, done));
  }

  /** Calls the listener once when the connection breaks, even if the session is still alive. */
  onBroken(listener: () => void): void {
    this.#client.once('disconnected', listener);
  }

  create(path: string, data: string | Buffer, kind: 'persistent' | 'ephemeral'): Promise<string> {
    return this.#request((done: Done<[string]>) => this.#client.create(path, Buffer.from(data), modeFlags[kind], done));
  }

  async set(path: string, data: string | Buffer): Promise<void> {
    await this.#request((done: Done<[RawStat]>) => this.#client.setData(path, Buffer.from(data), -1, done));
  }

  remove(path: string, version = -1): Promise<void> {
    return this.#request((done: Done<[]>) => this.#client.remove(path, version, done)) as Promise<never>;
  }

  /**
   * Lists a node's children.
   * @throws an error named 'NO_NODE' if the node does not exist. The `data` method throws the same error.
   */
  children(path: string, watcher?: RawWatch): Promise<string[]> {
    return this.#request((done: Done<[string[]]>) => this.#client.getChildren(path, watcher, done));
  }

  async data(
    path: string,
    watcher?: RawWatch,
    encoding: BufferEncoding = 'utf8',
  ): Promise<{ readonly data: string; readonly stat: RawStat }> {
    const { promise, resolve, reject } = Promise.withResolvers<{ data: string; stat: RawStat }>();
    this.#client.getData(path, watcher, (error, data, stat) =>
      error ? reject(error) : resolve({ data: data?.toString(encoding) ?? '', stat }),
    );
    return within(this.#limit, promise);
  }

  /** Closes the session, waiting up to 500 ms for the server. Always releases local resources. */
  async close(): Promise<void> {
    if (this.#failure) return;
    const closed = new Promise<void>((resolve) => this.#client.once('disconnected', resolve));
    this.#client.close();
    await within(500, closed).catch(() => {});
    this.#destroy();
  }

  /** Stops reconnection attempts through the library's internals, since it has no API for that. */
  #destroy(): void {
    const manager = this.#client.connectionManager;
    manager.connect = () => {};
    clearTimeout(manager.connectTimeoutHandler);
    manager.socket?.destroy();
  }

  #request<T>(call: (done: (error: RawError | null, result?: T) => void) => void): Promise<T> {
    if (this.#failure) return Promise.reject(this.#failure);
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    call((error, result) => (error ? reject(error) : resolve(result as T)));
    return within(this.#limit, promise, () => this.#failure ?? new NoResponseError());
  }
}

/** Returns the library's name for an error, such as 'NO_NODE', or '' if there is none. */
export function errorName(error: unknown): string {
  return error instanceof Error ? error.name : '';
}
