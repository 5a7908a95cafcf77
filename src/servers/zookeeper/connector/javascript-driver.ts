/**
 * A driver for `node-zookeeper-client`, which is pure JavaScript and runs on every platform.
 * The library has no type declarations, assumes that a connection is healthy until it closes, and retries connecting
 * forever. If a connection breaks partway through a response, it prepends the leftover bytes to the next connection's
 * data.
 * Source: node-zookeeper-client 1.1.3
 */
import type { NodeMode, NodeStat, Watch } from '../../../common/learner-api/api.ts';
import { within } from '../../../common/platform/timeouts.ts';
import type { Driver, DriverEvents, Library } from './driver.ts';
import { ZooKeeperError, zooKeeperError } from './errors.ts';
import {
  loadClientFactory,
  type RawClient,
  type RawError,
  type RawRequest,
  type RawStat,
  type RawWatch,
} from './node-zookeeper-client.ts';
import { modeFlags, notifyWatch, requestTypes } from './protocol.ts';

/** Loads the library. */
export async function javascriptLibrary(): Promise<Library> {
  const createClient = await loadClientFactory();
  return {
    name: 'node-zookeeper-client',
    open: (address, sessionTimeout, events) => new JavaScriptDriver(createClient(address, sessionTimeout), events),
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
    return this.#request<string>(path, (done) => this.#client.create(path, Buffer.from(data), modeFlags[mode], done));
  }

  delete(path: string, version: number): Promise<void> {
    return this.#request<void>(path, (done) => this.#client.remove(path, version, (error) => done(error)));
  }

  async exists(path: string, watch?: Watch): Promise<NodeStat | undefined> {
    const stat = await this.#request<RawStat | null>(path, (done) => this.#client.exists(path, rawWatch(watch), done));
    return stat ? statOf(stat) : undefined;
  }

  get(path: string, watch?: Watch): Promise<{ data: string; stat: NodeStat }> {
    return this.#request(path, (done) =>
      this.#client.getData(path, rawWatch(watch), (error, data, stat) =>
        error ? done(error) : done(null, { data: data?.toString('utf8') ?? '', stat: statOf(stat) }),
      ),
    );
  }

  async set(path: string, data: string, version: number): Promise<NodeStat> {
    return statOf(
      await this.#request<RawStat>(path, (done) => this.#client.setData(path, Buffer.from(data), version, done)),
    );
  }

  children(path: string, watch?: Watch): Promise<string[]> {
    return this.#request<string[]>(path, (done) => this.#client.getChildren(path, rawWatch(watch), done));
  }

  sync(path: string): Promise<void> {
    return this.#request<void>(path, (done) => {
      if (!path.startsWith('/')) throw new Error(`Invalid path: ${path}`);
      this.#client.connectionManager.queue(syncRequest(path), (error) => done(error));
    });
  }

  reconnect(): void {
    this.#client.connectionManager.socket?.destroy();
  }

  async close(limit: number): Promise<void> {
    const manager = this.#client.connectionManager;
    for (const event of ['connected', 'disconnected', 'expired'] as const) this.#client.removeAllListeners(event);
    // The library has no API to stop reconnecting, and an attempt may already be in progress.
    manager.connect = () => {};
    manager.onSocketConnected = () => manager.socket?.destroy();
    if (this.#connected) {
      const { promise: ended, resolve } = Promise.withResolvers<void>();
      this.#client.once('disconnected', resolve);
      this.#client.close();
      await within(limit, ended).catch(() => {});
    }
    clearTimeout(manager.connectTimeoutHandler);
    manager.socket?.destroy();
  }

  #request<T>(path: string, call: (done: (error: RawError | null, result?: T) => void) => void): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    try {
      call((error, result) => (error ? reject(zooKeeperError(error.code, path)) : resolve(result as T)));
    } catch {
      // The library validates paths before it sends anything.
      reject(new ZooKeeperError('BadArguments', path, false));
    }
    return promise;
  }
}

/**
 * Builds a sync request. The library does not support sync, and it drops the connection if it receives a response to an
 * unknown request type. As a workaround, the request is labeled as a delete, because the library does not parse the
 * body of a delete response.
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

function rawWatch(watch: Watch | undefined): RawWatch | undefined {
  return watch && (({ type, path }) => notifyWatch(watch, type, path));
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
