/** Clients of one ZooKeeper for tests, by each library, through links or directly; and what the server says of itself. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { ZooKeeper } from '../../../src/learner-api/api.ts';
import { Link } from '../../../src/network/link.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { Library } from '../../../src/servers/zookeeper/connector/driver.ts';
import { javascriptLibrary } from '../../../src/servers/zookeeper/connector/javascript-driver.ts';
import { nativeLibrary } from '../../../src/servers/zookeeper/connector/native-driver.ts';
import { openZooKeeper } from '../../../src/servers/zookeeper/connector/open-session.ts';
import { fourLetterWord } from '../../../src/servers/zookeeper/four-letter-word.ts';
import { processesRuntime, startOptions, uniqueId } from './runtimes.ts';

/** Both of them; the native one is made by the script that runs the tests, and a machine without it fails them. */
export const libraries: Readonly<Record<string, () => Promise<Library>>> = {
  'node-zookeeper-client': javascriptLibrary,
  zookeeper: async () => nativeLibrary() ?? assert.fail('the native client is not made: npm test makes it'),
};

/** A ZooKeeper with its clients. */
export class Ensemble {
  readonly #place = processesRuntime();
  readonly #clients: { readonly client: ZooKeeper; readonly link: { close(): Promise<void> } | undefined }[] = [];
  #node: ServerNode | undefined;

  async start(): Promise<void> {
    this.#node = await this.#place.runtime.start(uniqueId('zookeeper'), 'zookeeper', startOptions());
  }

  get node(): ServerNode {
    return this.#node ?? assert.fail('it is not started');
  }

  /** A client that nothing disturbs. */
  async client(library: Library, sessionTimeout = 10_000): Promise<ZooKeeper> {
    const client = await openZooKeeper(`127.0.0.1:${this.node.endpoint.port}`, sessionTimeout, library);
    this.#clients.push({ client, link: undefined });
    return client;
  }

  /** A client behind a link of its own. */
  async linked(library: Library, sessionTimeout = 10_000): Promise<{ client: ZooKeeper; link: Link }> {
    const link = await Link.open('A>zookeeper', () => this.node.endpoint);
    return { client: await this.by(link, library, sessionTimeout), link };
  }

  /** A client behind a link of the test's own, which is closed before it. */
  async by(
    link: { readonly port: number; close(): Promise<void> },
    library: Library,
    sessionTimeout = 10_000,
  ): Promise<ZooKeeper> {
    const client = await openZooKeeper(`127.0.0.1:${link.port}`, sessionTimeout, library);
    this.#clients.push({ client, link });
    return client;
  }

  /** A number that the server counts. Source: ZooKeeper's `mntr`. */
  async counted(name: string): Promise<number> {
    const answer = await fourLetterWord(this.node.endpoint, 'mntr', 5000);
    return Number(
      new RegExp(`^zk_${name}\\s+(\\d+)`, 'm').exec(answer)?.[1] ?? assert.fail(`the server counts no ${name}`),
    );
  }

  /** The last transaction of the server. Source: ZooKeeper's `srvr`. */
  async zxid(): Promise<number> {
    return Number(/^Zxid: (\S+)/m.exec(await fourLetterWord(this.node.endpoint, 'srvr', 5000))?.[1]);
  }

  /** Watch events that the server has sent since it began. */
  async watchEvents(): Promise<number> {
    let sum = 0;
    for (const change of ['created', 'deleted', 'changed', 'children']) {
      sum += await this.counted(`sum_node_${change}_watch_count`);
    }
    return sum;
  }

  /** Ends all clients and removes all nodes. */
  async clear(): Promise<void> {
    for (const { client, link } of this.#clients.splice(0)) {
      // The native client stands still until the server has answered its farewell, and a link of this process with it.
      await link?.close();
      if (link) await until(() => client.state !== 'connected', 'the broken connection is noticed');
      await client.close();
    }
    await adminOf('zookeeper').reset(this.node.endpoint);
  }

  close(): Promise<void> {
    return this.#place.close();
  }
}

/** Resolves when a condition holds; fails the test when that takes longer than `limit` ms. */
export async function until(holds: () => boolean | Promise<boolean>, what: string, limit = 15_000): Promise<void> {
  const end = performance.now() + limit;
  while (!(await holds())) {
    assert.ok(performance.now() < end, `it never came to this: ${what}`);
    await pause(5);
  }
}

/** The promise's outcome; fails the test when that takes longer than `limit` ms. */
export async function soon<T>(promise: Promise<T>, what: string, limit = 15_000): Promise<T> {
  const over = new AbortController();
  const late = pause(limit, undefined, { signal: over.signal }).then(() =>
    assert.fail(`it never came to this: ${what}`),
  );
  late.catch(() => {});
  return Promise.race([promise, late]).finally(() => over.abort());
}
