/** Clients as people make them, whose commands are counted, and one of which meets with a fault of the network. */
import type { EventEmitter } from 'node:events';
import { type Cluster, Redis } from 'ioredis';
import pg from 'pg';
import type { ZooKeeper } from '../../../src/learner-api/api.ts';
import { Link } from '../../../src/network/link.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import type { Library } from '../../../src/servers/zookeeper/connector/driver.ts';
import { openZooKeeper } from '../../../src/servers/zookeeper/connector/open-session.ts';
import type { RedisCluster } from '../support/redis-cluster.ts';

/** What befalls one of the commands: nothing; its reply is lost with the connection; nothing is answered from then on. */
export type Fault = 'none' | 'lost' | 'silent';

/** The way from one caller to all his servers. */
export class Way {
  /** Commands that were sent. */
  sent = 0;
  /** Resolves once a reply is held that will not come. */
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

  /** `new Redis()` with its defaults. */
  async redis(endpoint: Endpoint): Promise<Redis> {
    const { port } = await this.#link(endpoint);
    const redis = new Redis({ host: '127.0.0.1', port, password: endpoint.password });
    return this.#ready(redis);
  }

  /** A client of a Redis Cluster with its defaults. */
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

  /** A session at ZooKeeper by one of the published libraries. */
  async zookeeper(endpoint: Endpoint, library: Library): Promise<ZooKeeper> {
    const { port } = await this.#link(endpoint);
    const client = await openZooKeeper(`127.0.0.1:${port}`, 10_000, library);
    for (const name of ['create', 'delete', 'exists', 'get', 'children', 'sync'] as const) this.#count(client, name);
    // The native client stands still until the server has answered its farewell: that is asked for when the link has gone.
    this.#ends.push(() => client.close());
    return client;
  }

  /** The network is well again. */
  flow(): void {
    for (const link of this.#links) link.flow();
  }

  async close(): Promise<void> {
    this.flow();
    // What still waits for an answer ends with its connection.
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

  /** Counts the calls of a client's method, by which all its commands go. */
  #count<Name extends string>(client: Readonly<Record<Name, unknown>>, name: Name): void {
    const send = client[name] as (...args: unknown[]) => unknown;
    const counted = (...args: unknown[]): unknown => {
      this.sent += 1;
      if (this.sent === this.#nth && this.#fault !== 'none') void this.#strike();
      return send.apply(client, args);
    };
    Object.defineProperty(client, name, { value: counted });
  }

  /** The server carries out what comes now, and its answer does not arrive. */
  async #strike(): Promise<void> {
    for (const link of this.#links) link.hold('replies');
    await Promise.race(this.#links.map((link) => link.held('replies')));
    if (this.#fault === 'silent') return this.#beSilent();
    for (const link of this.#links) link.sever();
    this.flow();
  }
}
