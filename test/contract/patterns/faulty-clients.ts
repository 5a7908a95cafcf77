/** Creates clients with default settings, counts their commands, and injects a network fault at one chosen command. */
import type { EventEmitter } from 'node:events';
import { type Cluster, Redis } from 'ioredis';
import pg from 'pg';
import type { ZooKeeper } from '../../../src/common/learner-api/api.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { Link } from '../../../src/servers/network/link.ts';
import type { Library } from '../../../src/servers/zookeeper/connector/driver.ts';
import { openZooKeeper } from '../../../src/servers/zookeeper/connector/open-session.ts';
import type { RedisCluster } from '../support/redis-cluster.ts';

/**
 * The fault to inject. With 'lost', the connection is reset and the command's response is lost. With 'silent', no
 * responses arrive from that command onward.
 */
export type Fault = 'none' | 'lost' | 'silent';

/** Manages the links between one caller and its servers, and injects a fault at the caller's nth command. */
export class Way {
  /** The number of commands sent so far. */
  sent = 0;
  /** Resolves once the 'silent' fault has blocked a response. */
  readonly silent: Promise<void>;
  readonly #fault: Fault;
  readonly #nth: number;
  readonly #links: Link[] = [];
  readonly #ends: (() => unknown)[] = [];
  readonly #beSilent: () => void;

  constructor(fault: Fault, nth: number) {
    this.#fault = fault;
    this.#nth = nth;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.silent = promise;
    this.#beSilent = resolve;
  }

  /** Connects an ioredis client with default settings. */
  async redis(endpoint: Endpoint): Promise<Redis> {
    const { port } = await this.#link(endpoint);
    const redis = new Redis({ host: '127.0.0.1', port, password: endpoint.password });
    return this.#ready(redis);
  }

  /** Connects a Redis Cluster client with default settings. */
  async cluster(cluster: RedisCluster): Promise<Cluster> {
    const links: Link[] = [];
    for (const port of cluster.ports) links.push(await this.#link({ host: '127.0.0.1', port }));
    return this.#ready(await cluster.client(links));
  }

  async pool(endpoint: Endpoint): Promise<pg.Pool> {
    const { port } = await this.#link(endpoint);
    const pool = new pg.Pool({ ...endpoint, port });
    pool.on('connect', (client) => this.#count(client, 'query'));
    this.#ends.push(() => pool.end().catch(() => {}));
    return pool;
  }

  async client(endpoint: Endpoint): Promise<pg.Client> {
    const { port } = await this.#link(endpoint);
    const client = new pg.Client({ ...endpoint, port });
    await client.connect();
    this.#count(client, 'query');
    this.#ends.push(() => client.end().catch(() => {}));
    return client;
  }

  /** Opens a ZooKeeper session with one of the third-party client libraries. */
  async zookeeper(endpoint: Endpoint, library: Library): Promise<ZooKeeper> {
    const { port } = await this.#link(endpoint);
    const client = await openZooKeeper(`127.0.0.1:${port}`, 10_000, library);
    for (const name of ['create', 'delete', 'exists', 'get', 'children', 'sync'] as const) this.#count(client, name);
    // Close the client only after the link has been closed. Otherwise, the native client would block while waiting for
    // a response to its close request.
    this.#ends.push(() => client.close());
    return client;
  }

  /** Heals the network. */
  flow(): void {
    for (const link of this.#links) link.flow();
  }

  async close(): Promise<void> {
    this.flow();
    // Closing the connections also ends any commands that are still waiting for a response.
    await Promise.all(this.#links.map((link) => link.close()));
    for (const end of this.#ends) void end();
  }

  async #link(endpoint: Endpoint): Promise<Link> {
    const link = await Link.open('caller>server', () => endpoint);
    this.#links.push(link);
    return link;
  }

  async #ready<Client extends Redis | Cluster>(client: Client): Promise<Client> {
    const emitter: EventEmitter = client;
    emitter.on('error', () => {});
    if (client.status !== 'ready') await new Promise((resolve) => emitter.once('ready', resolve));
    this.#count(client, 'sendCommand');
    this.#ends.push(() => client.disconnect());
    return client;
  }

  /** Counts calls to a method through which the client sends commands, and injects the fault at the nth command. */
  #count<Name extends string>(client: Readonly<Record<Name, unknown>>, name: Name): void {
    const send = client[name] as (...args: unknown[]) => unknown;
    const counted = (...args: unknown[]): unknown => {
      this.sent += 1;
      if (this.sent === this.#nth && this.#fault !== 'none') void this.#injectFault();
      return send.apply(client, args);
    };
    Object.defineProperty(client, name, { value: counted });
  }

  /** Lets the server execute the next command, but prevents its response from arriving. */
  async #injectFault(): Promise<void> {
    for (const link of this.#links) link.hold('replies');
    await Promise.race(this.#links.map((link) => link.held('replies')));
    if (this.#fault === 'silent') return this.#beSilent();
    for (const link of this.#links) link.sever();
    this.flow();
  }
}
