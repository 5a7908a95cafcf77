/**
 * Test helpers that connect ZooKeeper clients with either library, directly or through links, and read server metrics.
 */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { ZooKeeper } from '../../../src/common/learner-api/api.ts';
import { Link } from '../../../src/servers/network/link.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import type { Library } from '../../../src/servers/zookeeper/connector/driver.ts';
import { javascriptLibrary } from '../../../src/servers/zookeeper/connector/javascript-driver.ts';
import { nativeLibrary } from '../../../src/servers/zookeeper/connector/native-driver.ts';
import { openZooKeeper } from '../../../src/servers/zookeeper/connector/open-session.ts';
import { fourLetterWord } from '../../../src/servers/zookeeper/four-letter-word.ts';
import { withNativeDriver } from '../../support/zookeeper-driver.ts';
import { processesRuntime, startOptions, uniqueId } from './runtimes.ts';

/**
 * The JavaScript and native ZooKeeper client libraries. The test runner builds the native library. Tests that use the
 * native library fail if it has not been built.
 */
export const libraries: Readonly<Record<string, () => Promise<Library>>> = {
  'node-zookeeper-client': javascriptLibrary,
  zookeeper: async () =>
    (await withNativeDriver(nativeLibrary)) ??
    assert.fail('The native client is missing or does not load. Run npm test to build it.'),
};

/** A ZooKeeper server and its clients. */
export class Ensemble {
  readonly #place = processesRuntime();
  readonly #clients: { readonly client: ZooKeeper; readonly link: { close(): Promise<void> } | undefined }[] = [];
  #node: ServerNode | undefined;

  async start(): Promise<void> {
    this.#node = await this.#place.runtime.start(uniqueId('zookeeper'), 'zookeeper', startOptions());
  }

  get node(): ServerNode {
    return this.#node ?? assert.fail('The server has not been started.');
  }

  /** Connects a client directly, so that link faults do not affect it. */
  async client(library: Library, sessionTimeout = 10_000): Promise<ZooKeeper> {
    const client = await openZooKeeper(`127.0.0.1:${this.node.endpoint.port}`, sessionTimeout, library);
    this.#clients.push({ client, link: undefined });
    return client;
  }

  /** Connects a client through its own link. */
  async linked(library: Library, sessionTimeout = 10_000): Promise<{ client: ZooKeeper; link: Link }> {
    const link = await Link.open('A>zookeeper', () => this.node.endpoint);
    return { client: await this.by(link, library, sessionTimeout), link };
  }

  /** Connects a client through a link that the test provides. Cleanup closes the link before the client. */
  async by(
    link: { readonly port: number; close(): Promise<void> },
    library: Library,
    sessionTimeout = 10_000,
  ): Promise<ZooKeeper> {
    const client = await openZooKeeper(`127.0.0.1:${link.port}`, sessionTimeout, library);
    this.#clients.push({ client, link });
    return client;
  }

  /** Returns a server metric from ZooKeeper's `mntr` command. */
  async counted(name: string): Promise<number> {
    const response = await fourLetterWord(this.node.endpoint, 'mntr', 5000);
    return Number(
      new RegExp(`^zk_${name}\\s+(\\d+)`, 'm').exec(response)?.[1] ??
        assert.fail(`The server has no metric named ${name}.`),
    );
  }

  /** Returns the server's latest transaction ID from ZooKeeper's `srvr` command. */
  async zxid(): Promise<number> {
    return Number(/^Zxid: (\S+)/m.exec(await fourLetterWord(this.node.endpoint, 'srvr', 5000))?.[1]);
  }

  /** Returns the total number of watch events that the server has sent since startup. */
  async watchEvents(): Promise<number> {
    let sum = 0;
    for (const change of ['created', 'deleted', 'changed', 'children']) {
      sum += await this.counted(`sum_node_${change}_watch_count`);
    }
    return sum;
  }

  /** Closes all clients and removes all nodes. */
  async clear(): Promise<void> {
    for (const { client, link } of this.#clients.splice(0)) {
      // Close the link first. The native client blocks this process, including its links, until the server responds to
      // the close request.
      await link?.close();
      if (link) await until(() => client.state !== 'connected', 'the client detects the broken connection');
      await client.close();
    }
    await adminOf('zookeeper').reset(this.node.endpoint);
  }

  close(): Promise<void> {
    return this.#place.close();
  }
}

/** Waits until a condition is true. Fails the test after `limit` milliseconds. */
export async function until(condition: () => boolean | Promise<boolean>, what: string, limit = 15_000): Promise<void> {
  const end = performance.now() + limit;
  while (!(await condition())) {
    assert.ok(performance.now() < end, `Timed out waiting until ${what}`);
    await pause(5);
  }
}

/** Awaits a promise. Fails the test if it has not settled after `limit` milliseconds. */
export async function soon<T>(promise: Promise<T>, what: string, limit = 15_000): Promise<T> {
  const over = new AbortController();
  const late = pause(limit, undefined, { signal: over.signal }).then(() =>
    assert.fail(`Timed out waiting until ${what}`),
  );
  late.catch(() => {});
  return Promise.race([promise, late]).finally(() => over.abort());
}
