/**
 * A session by `node-zookeeper-client`, which is JavaScript and loads everywhere.
 * Source: node-zookeeper-client 1.1.3. It has no types; it takes a connection for good until it breaks; it tries to connect
 * for ever; and what is left of a reply when a connection breaks it reads into the next connection's.
 */
import type { Socket } from 'node:net';
import type { NodeMode, NodeStat, Watch } from '../../../clients/api.ts';
import type { Driver, DriverEvents, Library } from './driver.ts';
import { ZooKeeperError, zooKeeperError } from './failure.ts';
import { modeFlags, requestTypes, tell } from './protocol.ts';

interface RawStat {
  readonly czxid: Buffer;
  readonly mzxid: Buffer;
  readonly version: number;
  readonly ephemeralOwner: Buffer;
  readonly dataLength: number;
  readonly numChildren: number;
}
type RawWatch = ((event: { readonly type: number; readonly path: string }) => void) | undefined;
interface RawError {
  readonly code: number;
}
type Done<T extends unknown[]> = (error: RawError | null, ...results: T) => void;

/** Numbered, and made to bytes, when it is sent. */
interface RawRequest {
  readonly header: { readonly type: number; xid: number };
  toBuffer(): Buffer;
}

interface RawClient {
  connect(): void;
  close(): void;
  on(event: 'connected' | 'disconnected' | 'expired', listener: () => void): void;
  once(event: 'disconnected', listener: () => void): void;
  removeAllListeners(event: 'connected' | 'disconnected' | 'expired'): void;
  getSessionId(): Buffer;
  getSessionTimeout(): number;
  create(path: string, data: Buffer, mode: number, done: Done<[string]>): void;
  remove(path: string, version: number, done: Done<[]>): void;
  exists(path: string, watch: RawWatch, done: Done<[RawStat | null]>): void;
  getData(path: string, watch: RawWatch, done: Done<[Buffer | undefined, RawStat]>): void;
  setData(path: string, data: Buffer, version: number, done: Done<[RawStat]>): void;
  getChildren(path: string, watch: RawWatch, done: Done<[string[]]>): void;
  readonly connectionManager: {
    socket?: Socket;
    pendingBuffer: Buffer | null;
    connectTimeoutHandler?: NodeJS.Timeout;
    connect(): void;
    queue(request: RawRequest, done: Done<[unknown]>): void;
    onSocketConnected(): void;
  };
}

interface RawModule {
  createClient(address: string, options: { sessionTimeout: number; spinDelay: number; retries: number }): RawClient;
}

/** Loads the library. */
export async function javascriptLibrary(): Promise<Library> {
  // Without types, so not by a name that the compiler resolves.
  const module = ((await import('node-zookeeper-client' as string)) as { default: RawModule }).default;
  return {
    name: 'node-zookeeper-client',
    open: (address, sessionTimeout, events) => {
      const client = module.createClient(address, { sessionTimeout, spinDelay: 50, retries: 0 });
      return new JavaScriptDriver(client, events);
    },
  };
}

class JavaScriptDriver implements Driver {
  readonly #client: RawClient;
  #connected = false;

  constructor(client: RawClient, events: DriverEvents) {
    this.#client = client;
    client.on('connected', () => {
      this.#connected = true;
      events.connected();
    });
    client.on('disconnected', () => {
      this.#connected = false;
      client.connectionManager.pendingBuffer = null;
      events.disconnected();
    });
    client.on('expired', () => events.expired());
    client.connect();
  }

  get session(): string {
    return idOf(this.#client.getSessionId());
  }

  get timeout(): number {
    return this.#client.getSessionTimeout();
  }

  create(path: string, data: string, mode: NodeMode): Promise<string> {
    return this.#ask<string>(path, (done) => this.#client.create(path, Buffer.from(data), modeFlags[mode], done));
  }

  delete(path: string, version: number): Promise<void> {
    return this.#ask<void>(path, (done) => this.#client.remove(path, version, (error) => done(error)));
  }

  async exists(path: string, watch?: Watch): Promise<NodeStat | undefined> {
    const stat = await this.#ask<RawStat | null>(path, (done) => this.#client.exists(path, rawWatch(watch), done));
    return stat ? statOf(stat) : undefined;
  }

  get(path: string, watch?: Watch): Promise<{ data: string; stat: NodeStat }> {
    return this.#ask(path, (done) =>
      this.#client.getData(path, rawWatch(watch), (error, data, stat) =>
        error ? done(error) : done(null, { data: data?.toString('utf8') ?? '', stat: statOf(stat) }),
      ),
    );
  }

  async set(path: string, data: string, version: number): Promise<NodeStat> {
    return statOf(
      await this.#ask<RawStat>(path, (done) => this.#client.setData(path, Buffer.from(data), version, done)),
    );
  }

  children(path: string, watch?: Watch): Promise<string[]> {
    return this.#ask<string[]>(path, (done) => this.#client.getChildren(path, rawWatch(watch), done));
  }

  sync(path: string): Promise<void> {
    return this.#ask<void>(path, (done) => {
      if (!path.startsWith('/')) throw new Error(`No path: ${path}`);
      this.#client.connectionManager.queue(syncRequest(path), (error) => done(error));
    });
  }

  reconnect(): void {
    this.#client.connectionManager.socket?.destroy();
  }

  async close(limit: number): Promise<void> {
    const manager = this.#client.connectionManager;
    for (const event of ['connected', 'disconnected', 'expired'] as const) this.#client.removeAllListeners(event);
    // The library has no way to stop trying; one try may be under way.
    manager.connect = () => {};
    manager.onSocketConnected = () => manager.socket?.destroy();
    if (this.#connected) {
      const { promise: ended, resolve } = Promise.withResolvers<void>();
      const timer = setTimeout(resolve, limit);
      this.#client.once('disconnected', resolve);
      this.#client.close();
      await ended;
      clearTimeout(timer);
    }
    clearTimeout(manager.connectTimeoutHandler);
    manager.socket?.destroy();
  }

  #ask<T>(path: string, call: (done: (error: RawError | null, result?: T) => void) => void): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    try {
      call((error, result) => (error ? reject(zooKeeperError(error.code, path)) : resolve(result as T)));
    } catch {
      // It looks at paths before it sends anything.
      reject(new ZooKeeperError('BadArguments', path, false));
    }
    return promise;
  }
}

/**
 * The library has no sync, and breaks the connection at the reply to a request whose kind it does not know. So it believes
 * that this was a delete, the reply to which it does not read either.
 */
function syncRequest(path: string): RawRequest {
  const header = { type: requestTypes.delete, xid: 0 };
  return {
    header,
    toBuffer() {
      const name = Buffer.from(path);
      const head = Buffer.alloc(16);
      head.writeInt32BE(12 + name.length, 0);
      head.writeInt32BE(header.xid, 4);
      head.writeInt32BE(requestTypes.sync, 8);
      head.writeInt32BE(name.length, 12);
      return Buffer.concat([head, name]);
    },
  };
}

function rawWatch(watch: Watch | undefined): RawWatch {
  return watch && (({ type, path }) => tell(watch, type, path));
}

function statOf(raw: RawStat): NodeStat {
  return {
    czxid: raw.czxid.readBigInt64BE(),
    mzxid: raw.mzxid.readBigInt64BE(),
    version: raw.version,
    ephemeralOwner: idOf(raw.ephemeralOwner),
    dataLength: raw.dataLength,
    numChildren: raw.numChildren,
  };
}

function idOf(bytes: Buffer): string {
  return `0x${bytes.readBigUInt64BE().toString(16)}`;
}
