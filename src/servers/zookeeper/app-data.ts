/** Resets an application's persistent znodes. Ephemeral znodes belong to running processes, so they are kept. */
import { isDeepStrictEqual } from 'node:util';
import type { Endpoint } from '../core/admin.ts';
import type { AppData } from '../core/app-data.ts';
import { ZooKeeperSession } from './connection.ts';
import { ignoring, walk } from './stored-data.ts';

/** The longest session timeout that a server grants by default, in milliseconds. */
const longestSession = 40_000;

export class ZooKeeperData implements AppData {
  readonly #endpoint: Endpoint;
  #session: Promise<ZooKeeperSession> | undefined;
  #saved: ReadonlyMap<string, string> = new Map();
  #ephemeral: ReadonlyMap<string, string> = new Map();

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  async save(): Promise<void> {
    [this.#saved, this.#ephemeral] = await Promise.all([this.#read('persistent'), this.#read('ephemeral')]);
  }

  /** Neither a new znode's version nor its owner could be restored, so nothing may have changed. */
  async saveScenario(): Promise<boolean> {
    const current = await Promise.all([this.#read('persistent'), this.#read('ephemeral')]);
    return isDeepStrictEqual(current, [this.#saved, this.#ephemeral]);
  }

  async restore(): Promise<void> {
    const session = await this.#connect();
    const current = await this.#read('persistent');
    for (const path of [...current.keys()].reverse()) {
      if (this.#saved.has(path)) continue;
      await session.remove(path).catch(ignoring('NO_NODE', undefined)).catch(ignoring('NOT_EMPTY', undefined));
    }
    for (const [path, data] of this.#saved) {
      const bytes = Buffer.from(data, 'base64');
      if (!current.has(path)) await session.create(path, bytes, 'persistent').catch(ignoring('NODE_EXISTS', ''));
      else if (current.get(path) !== data) await session.set(path, bytes);
    }
  }

  async expiring(): Promise<Map<string, number>> {
    return new Map([...(await this.#read('ephemeral')).keys()].map((path) => [path, longestSession]));
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#session?.then((session) => session.close())]);
  }

  /** Returns each znode's data in Base64, with parents before their children. */
  async #read(kind: 'persistent' | 'ephemeral'): Promise<Map<string, string>> {
    const session = await this.#connect();
    const nodes = new Map<string, string>();
    for await (const path of walk(session)) {
      const node = await session.data(path, undefined, 'base64').catch(ignoring('NO_NODE', undefined));
      if (node?.stat.ephemeralOwner.some(Boolean) === (kind === 'ephemeral')) nodes.set(path, node.data);
    }
    return nodes;
  }

  #connect(): Promise<ZooKeeperSession> {
    this.#session ??= ZooKeeperSession.open(this.#endpoint, 10_000);
    return this.#session;
  }
}
