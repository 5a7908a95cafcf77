/** A Redis Cluster of three nodes on this machine, each with a third of the slots. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Cluster, Redis } from 'ioredis';
import { freePort } from '../../../src/common/platform/free-port.ts';
import type { Link } from '../../../src/servers/network/link.ts';
import { redisExecutable } from '../../../src/servers/redis/executable.ts';

const slots = 16_384;
const host = '127.0.0.1';

interface Node {
  readonly port: number;
  /** Port of the cluster bus, which carries node-to-node traffic. */
  readonly bus: number;
  readonly process: ChildProcess;
  readonly admin: Redis;
}

export class RedisCluster {
  readonly #nodes: Node[] = [];
  #folder = '';

  async start(): Promise<void> {
    this.#folder = await mkdtemp(join(tmpdir(), 'distributed-lab-cluster-'));
    for (let i = 0; i < 3; i += 1) this.#nodes.push(await startNode(this.#folder));
    const all = this.#nodes;
    await Promise.all(
      all.map(async ({ admin }, i) => {
        const [from, to] = [Math.ceil((i * slots) / 3), Math.ceil(((i + 1) * slots) / 3) - 1];
        await admin.call('CLUSTER', 'ADDSLOTSRANGE', from, to);
        await admin.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
      }),
    );
    for (const { port, bus } of all.slice(1)) await all[0]?.admin.call('CLUSTER', 'MEET', host, port, bus);
    const joined = async ({ admin }: Node): Promise<boolean> => {
      const info = String(await admin.call('CLUSTER', 'INFO'));
      return info.includes('cluster_state:ok') && info.includes('cluster_known_nodes:3');
    };
    while (!(await Promise.all(all.map(joined))).every(Boolean)) await pause(20);
  }

  /** The nodes' client ports. */
  get ports(): readonly number[] {
    return this.#nodes.map(({ port }) => port);
  }

  /**
   * Creates a client with the ioredis defaults. If `links` are given, one per node, the client connects through them.
   */
  async client(links: readonly Link[] = []): Promise<Cluster> {
    const byLink = links.map((link, i) => [`${host}:${this.ports[i]}`, { host, port: link.port }] as const);
    const nodes = this.ports.map((port) => ({ host, port }));
    const client = links.length > 0 ? new Cluster(nodes, { natMap: Object.fromEntries(byLink) }) : new Cluster(nodes);
    client.on('error', () => {});
    await new Promise((resolve) => client.once('ready', resolve));
    return client;
  }

  async clear(): Promise<void> {
    await Promise.all(this.#nodes.map(({ admin }) => admin.flushall()));
  }

  async close(): Promise<void> {
    for (const { admin, process } of this.#nodes) {
      admin.disconnect();
      const ended = once(process, 'exit');
      if (process.kill('SIGKILL')) await ended;
    }
    await rm(this.#folder, { recursive: true, force: true });
  }
}

async function startNode(folder: string): Promise<Node> {
  const { path } = await redisExecutable.find();
  const [port, bus] = [await freePort(), await freePort()];
  const options = {
    ...{ bind: host, port, save: '', appendonly: 'no', dir: folder },
    ...{ 'cluster-enabled': 'yes', 'cluster-port': bus, 'cluster-config-file': `nodes-${port}.conf` },
  };
  const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const process = spawn(path, args, { stdio: 'ignore' });
  const admin = new Redis({ host, port });
  admin.on('error', () => {});
  // ioredis retries refused connections until the server is listening.
  await new Promise((resolve) => admin.once('ready', resolve));
  return { port, bus, process, admin };
}
