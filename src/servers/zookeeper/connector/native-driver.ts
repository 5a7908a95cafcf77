/**
 * A session by `zookeeper`, ZooKeeper's own C client as an addon of Node.
 * Source: zookeeper 7.3.0. It is made for one ABI, so it is not there for every Node; it takes ten replies in a row that
 * say nothing for the end of the session; and it tells of a broken connection in the middle of its own work, when it cannot
 * be closed, and when the socket that it has closed is still watched: another one that is opened then and gets its number
 * crashes Node. So what it tells of breaks is handed on when it has done, and its work begun when nothing else's is under way.
 */
import { createRequire } from 'node:module';
import { setImmediate as afterwards } from 'node:timers/promises';
import type { NodeMode, NodeStat, Watch } from '../../../learner-api/api.ts';
import { addonPackage } from '../../../platform/node/zookeeper-addon.ts';
import type { Driver, DriverEvents, Library } from './driver.ts';
import { zooKeeperError } from './errors.ts';
import { modeFlags, notifyWatch } from './protocol.ts';

interface RawStat extends Pick<NodeStat, 'version' | 'dataLength' | 'numChildren'> {
  readonly czxid: number;
  readonly mzxid: number;
  /** Hexadecimal. */
  readonly ephemeralOwner: string;
}
type RawWatch = (type: number, state: number, path: string) => void;
type Done<T> = (code: number, error: string, reply: T) => void;
type DoneGet = (code: number, error: string, stat: RawStat, data: Buffer | null) => void;

interface RawClient {
  /** Hexadecimal. */
  readonly client_id: string;
  /** ms */
  readonly timeout: number;
  /** The addon itself. The methods around it write each request into a line for a log first, which takes longer than to send it. */
  readonly native: RawRequests;
  init(config: object): void;
  close(): void;
  on(event: 'connect' | 'connecting', listener: () => void): void;
  on(event: 'close', listener: (client: RawClient, code: number) => void): void;
  removeAllListeners(): void;
}

/** They answer whether they were taken: 0, or a code, after which nothing is called back. */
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
/** Loads the library; undefined where it was not made for this Node, or does not load. */
export function nativeLibrary(): Library | undefined {
  const dir = addonPackage();
  if (!dir) return undefined;
  let Client: RawModule;
  try {
    Client = createRequire(import.meta.url)(dir) as RawModule;
  } catch {
    // Made on another system, as in a home folder that two of them share.
    return undefined;
  }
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
    return this.#ask<string>(path, (done) => this.#requests.a_create(path, Buffer.from(data), modeFlags[mode], done));
  }

  delete(path: string, version: number): Promise<void> {
    return this.#ask<void>(path, (done) => this.#requests.a_delete_(path, version, done));
  }

  async exists(path: string, watch?: Watch): Promise<NodeStat | undefined> {
    const stat = await this.#ask<RawStat | undefined>(path, (done) => {
      const told: Done<RawStat> = (code, error, reply) =>
        code === noNode ? done(0, error, undefined) : done(code, error, reply);
      return watch ? this.#requests.aw_exists(path, rawWatch(watch), told) : this.#requests.a_exists(path, false, told);
    });
    return stat && statOf(stat);
  }

  async get(path: string, watch?: Watch): Promise<{ readonly data: string; readonly stat: NodeStat }> {
    const [stat, data] = await this.#ask<[RawStat, Buffer | null]>(path, (done) => {
      const told: DoneGet = (code, error, ...reply) => done(code, error, reply);
      return watch ? this.#requests.aw_get(path, rawWatch(watch), told) : this.#requests.a_get(path, false, told);
    });
    return { data: data?.toString('utf8') ?? '', stat: statOf(stat) };
  }

  async set(path: string, data: string, version: number): Promise<NodeStat> {
    return statOf(
      await this.#ask<RawStat>(path, (done) => this.#requests.a_set(path, Buffer.from(data), version, done)),
    );
  }

  children(path: string, watch?: Watch): Promise<string[]> {
    return this.#ask<string[]>(path, (done) =>
      watch
        ? this.#requests.aw_get_children(path, rawWatch(watch), done)
        : this.#requests.a_get_children(path, false, done),
    );
  }

  async sync(path: string): Promise<void> {
    await this.#ask<string>(path, (done) => this.#requests.a_sync(path, done));
  }

  /** It does that by itself, at two thirds of the session timeout. */
  reconnect(): void {}

  /** Nothing else runs here until the server has answered, 1.5 s at the most. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#client.removeAllListeners();
    await afterwards();
    this.#client.close();
  }

  #ask<T>(path: string, call: (done: Done<T>) => number): Promise<T> {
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
    // A number holds them exactly until a server has had 2 million leaders.
    czxid: BigInt(raw.czxid),
    mzxid: BigInt(raw.mzxid),
    version,
    ephemeralOwner: `0x${raw.ephemeralOwner}`,
    dataLength,
    numChildren,
  };
}
