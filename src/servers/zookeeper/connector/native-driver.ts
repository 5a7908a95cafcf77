/**
 * A driver for the `zookeeper` package, a Node addon that wraps ZooKeeper's official C client. The addon is built for
 * one ABI, so it is not available for every Node version. By default, the addon assumes that the session has ended
 * after ten consecutive empty responses.
 * When a connection breaks, the addon invokes its callbacks before it has finished handling the failure. The client
 * cannot be closed during those callbacks. The addon is also still polling the closed socket, so Node crashes if a new
 * socket reuses the file descriptor. The driver therefore defers connection events, errors and initialization with
 * `setImmediate`.
 * Source: zookeeper 7.3.0
 */
import { setImmediate as afterwards } from 'node:timers/promises';
import type { NodeMode, NodeStat, Watch } from '../../../common/learner-api/api.ts';
import { loadAddon } from '../../../common/platform/node/zookeeper-addon.ts';
import type { Driver, DriverEvents, Library } from './driver.ts';
import { zooKeeperError } from './errors.ts';
import { modeFlags, notifyWatch } from './protocol.ts';

interface RawStat extends Pick<NodeStat, 'version' | 'dataLength' | 'numChildren'> {
  readonly czxid: number;
  readonly mzxid: number;
  /** Session ID in hexadecimal. */
  readonly ephemeralOwner: string;
}
type RawWatch = (type: number, state: number, path: string) => void;
type Done<T> = (code: number, error: string, reply: T) => void;
type DoneGet = (code: number, error: string, stat: RawStat, data: Buffer | null) => void;

interface RawClient {
  /** Session ID in hexadecimal. */
  readonly client_id: string;
  /** Session timeout in milliseconds. */
  readonly timeout: number;
  /**
   * The native addon, which the driver calls directly. The package's wrapper methods format a log line for every
   * request, and the formatting takes longer than sending the request.
   */
  readonly native: RawRequests;
  init(config: object): void;
  close(): void;
  on(event: 'connect' | 'connecting', listener: () => void): void;
  on(event: 'close', listener: (client: RawClient, code: number) => void): void;
  removeAllListeners(): void;
}

/**
 * Each method returns 0 if the request was accepted. Otherwise it returns an error code and never invokes the callback.
 */
interface RawRequests {
  a_create(path: string, data: Buffer, flags: number, done: Done<string>): number;
  a_delete_(path: string, version: number, done: Done<void>): number;
  a_exists(path: string, watch: false, done: Done<RawStat>): number;
  aw_exists(path: string, watch: RawWatch, done: Done<RawStat>): number;
  a_get(path: string, watch: false, done: DoneGet): number;
  aw_get(path: string, watch: RawWatch, done: DoneGet): number;
  a_get_children(path: string, watch: false, done: Done<string[]>): number;
  aw_get_children(path: string, watch: RawWatch, done: Done<string[]>): number;
  a_sync(path: string, done: Done<string>): number;
  a_set(path: string, data: Buffer, version: number, done: Done<RawStat>): number;
}

type RawModule = new (config: object) => RawClient;

const noNode = -101;
const expired = -112;
/** Loads the library. Returns undefined if it is disabled, was not built for this Node version or fails to load. */
export function nativeLibrary(): Library | undefined {
  const Client = loadAddon().exports as RawModule | undefined;
  if (!Client) return undefined;
  return {
    name: 'zookeeper',
    open: (address, sessionTimeout, events) =>
      new NativeDriver(
        new Client({ connect: address, timeout: sessionTimeout, response_counter_limit: 2 ** 31 - 1 }),
        events,
      ),
  };
}

class NativeDriver implements Driver {
  readonly #client: RawClient;
  readonly #requests: RawRequests;
  #closed = false;

  constructor(client: RawClient, events: DriverEvents) {
    this.#client = client;
    this.#requests = client.native;
    client.on('connect', () => setImmediate(events.connected));
    client.on('connecting', () => setImmediate(events.disconnected));
    client.on('close', (_client, code) => {
      if (code === expired) setImmediate(events.expired);
    });
    setImmediate(() => {
      if (!this.#closed) client.init({});
    });
  }

  get session(): string {
    return `0x${this.#client.client_id}`;
  }

  get timeout(): number {
    return this.#client.timeout;
  }

  create(path: string, data: string, mode: NodeMode): Promise<string> {
    return this.#request<string>(path, (done) =>
      this.#requests.a_create(path, Buffer.from(data), modeFlags[mode], done),
    );
  }

  delete(path: string, version: number): Promise<void> {
    return this.#request<void>(path, (done) => this.#requests.a_delete_(path, version, done));
  }

  async exists(path: string, watch?: Watch): Promise<NodeStat | undefined> {
    const stat = await this.#request<RawStat | undefined>(path, (done) => {
      const onResponse: Done<RawStat> = (code, error, reply) =>
        code === noNode ? done(0, error, undefined) : done(code, error, reply);
      return watch
        ? this.#requests.aw_exists(path, rawWatch(watch), onResponse)
        : this.#requests.a_exists(path, false, onResponse);
    });
    return stat && statOf(stat);
  }

  async get(path: string, watch?: Watch): Promise<{ readonly data: string; readonly stat: NodeStat }> {
    const [stat, data] = await this.#request<[RawStat, Buffer | null]>(path, (done) => {
      const onResponse: DoneGet = (code, error, ...reply) => done(code, error, reply);
      return watch
        ? this.#requests.aw_get(path, rawWatch(watch), onResponse)
        : this.#requests.a_get(path, false, onResponse);
    });
    return { data: data?.toString('utf8') ?? '', stat: statOf(stat) };
  }

  async set(path: string, data: string, version: number): Promise<NodeStat> {
    return statOf(
      await this.#request<RawStat>(path, (done) => this.#requests.a_set(path, Buffer.from(data), version, done)),
    );
  }

  children(path: string, watch?: Watch): Promise<string[]> {
    return this.#request<string[]>(path, (done) =>
      watch
        ? this.#requests.aw_get_children(path, rawWatch(watch), done)
        : this.#requests.a_get_children(path, false, done),
    );
  }

  async sync(path: string): Promise<void> {
    await this.#request<string>(path, (done) => this.#requests.a_sync(path, done));
  }

  /** Does nothing, because the C client reconnects automatically after two-thirds of the session timeout. */
  reconnect(): void {}

  /** Closes the session. Blocks the event loop until the server responds, for up to 1.5 seconds. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#client.removeAllListeners();
    await afterwards();
    this.#client.close();
  }

  #request<T>(path: string, call: (done: Done<T>) => number): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const refused = call((code, _error, reply) => {
      if (code === 0) resolve(reply);
      else setImmediate(() => reject(zooKeeperError(code, path)));
    });
    if (refused !== 0) reject(zooKeeperError(refused, path, false));
    return promise;
  }
}

function rawWatch(watch: Watch): RawWatch {
  return (type, _state, path) => notifyWatch(watch, type, path);
}

function statOf(raw: RawStat): NodeStat {
  const { version, dataLength, numChildren } = raw;
  return {
    // A JavaScript number represents zxids exactly for the first 2 million leader epochs.
    czxid: BigInt(raw.czxid),
    mzxid: BigInt(raw.mzxid),
    version,
    ephemeralOwner: `0x${raw.ephemeralOwner}`,
    dataLength,
    numChildren,
  };
}
