/** Real Redis Cluster and Sentinel deployments on loopback. Their nodes accept only TLS with a client certificate. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Redis } from 'ioredis';
import { freePort } from '../../../src/common/platform/free-port.ts';
import { removeFolder, temporaryFolder } from '../../../src/common/platform/processes/owned-resources.ts';
import { retryUntilReady } from '../../../src/common/platform/timeouts.ts';
import { connectRedis } from '../../../src/servers/redis/connection.ts';
import { redisExecutable } from '../../../src/servers/redis/executable.ts';
import { samplerAcl } from '../../../src/servers/redis/sampler-commands.ts';
import { topologyAcl } from '../../../src/servers/redis/topology.ts';
import { createCertificate, reader, readerPassword, type ServerFiles } from './attached-server.ts';

const host = '127.0.0.1';
export const adminPassword = crypto.randomUUID();

export const eventually = <T>(attempt: () => Promise<T>): Promise<T> =>
  retryUntilReady(AbortSignal.timeout(60_000), 50, attempt);

export interface RedisNode {
  readonly port: number;
  readonly address: string;
  readonly admin: Redis;
  /** The number of connections that the node has accepted, by its own count. */
  connections(): Promise<number>;
  kill(): Promise<unknown>;
}

export class RedisDeployment {
  readonly #files: ServerFiles;
  readonly #cleanups: (() => unknown)[] = [];

  private constructor(files: ServerFiles) {
    this.#files = files;
  }

  static async create(): Promise<RedisDeployment> {
    return new RedisDeployment(await createCertificate(await temporaryFolder('redis')));
  }

  url({ address }: RedisNode, account = reader): string {
    const { cert, key } = this.#files;
    return `rediss://${account && `${account}@`}${address}?sslrootcert=${cert}&sslcert=${cert}&sslkey=${key}`;
  }

  /** Starts a data node whose `reader` account has the documented ACL. */
  node(...settings: string[]): Promise<RedisNode> {
    const account = `user reader on >${readerPassword} ${[...samplerAcl, ...topologyAcl.cluster].join(' ')}`;
    const usual = [account, `masterauth ${adminPassword}`, 'save ""', 'repl-diskless-sync-delay 0'];
    return this.#start([...usual, ...settings], adminPassword);
  }

  async replicaOf(primary: RedisNode): Promise<RedisNode> {
    return synchronized(await this.node(`replicaof ${host} ${primary.port}`));
  }

  /** Starts three primaries. The keys with the hash tags {b}, {c} and {a} belong to them, in that order. */
  async cluster(): Promise<[RedisNode, RedisNode, RedisNode]> {
    const nodes = await Promise.all([this.#clusterNode(), this.#clusterNode(), this.#clusterNode()]);
    for (const [i, node] of nodes.entries()) {
      await node.admin.call('CLUSTER', 'ADDSLOTSRANGE', i * 5462, Math.min(16_383, i * 5462 + 5461));
      await node.admin.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
      await meet(node, nodes.slice(0, i));
    }
    for (const node of nodes) await untilReply(node, 'CLUSTER INFO', /cluster_state:ok/);
    return nodes;
  }

  async clusterReplicaOf(primary: RedisNode, cluster: readonly RedisNode[]): Promise<RedisNode> {
    const node = await this.#clusterNode();
    await meet(node, cluster);
    const id = String(await primary.admin.call('CLUSTER', 'MYID'));
    await eventually(() => node.admin.call('CLUSTER', 'REPLICATE', id));
    for (const other of cluster) await untilReply(other, 'CLUSTER NODES', new RegExp(`${node.address}\\S* slave`));
    await untilReply(node, 'CLUSTER INFO', /cluster_state:ok/);
    return synchronized(node);
  }

  sentinel(primaries: Readonly<Record<string, RedisNode>>, password?: string): Promise<RedisNode> {
    const settings = Object.entries(primaries).flatMap(([name, { port }]) => [
      `sentinel monitor ${name} ${host} ${port} 1`,
      `sentinel auth-pass ${name} ${adminPassword}`,
    ]);
    return this.#start(settings, password, '--sentinel');
  }

  async close(): Promise<void> {
    await Promise.all(this.#cleanups.map((cleanup) => cleanup()));
    await removeFolder(this.#files.folder);
  }

  async #clusterNode(): Promise<RedisNode> {
    const bus = await freePort();
    const files = [`cluster-port ${bus}`, `cluster-config-file nodes-${bus}.conf`];
    return this.node('cluster-enabled yes', 'tls-cluster yes', 'cluster-allow-replica-migration no', ...files);
  }

  async #start(settings: readonly string[], password: string | undefined, ...args: string[]): Promise<RedisNode> {
    const { folder, cert, key } = this.#files;
    const port = await freePort();
    const file = join(folder, `${port}.conf`);
    const lines = [
      ...[`bind ${host}`, 'port 0', `tls-port ${port}`, `dbfilename ${port}.rdb`, 'tls-replication yes'],
      ...[`tls-cert-file "${cert}"`, `tls-key-file "${key}"`, `tls-ca-cert-file "${cert}"`],
      ...(password ? [`requirepass ${password}`] : []),
    ];
    await writeFile(file, `${[...lines, ...settings].join('\n')}\n`);
    const child = spawn((await redisExecutable.find()).path, [file, ...args], { cwd: folder, stdio: 'ignore' });
    const exited = once(child, 'exit');
    const kill = async (): Promise<unknown> => child.kill('SIGKILL') && exited;
    this.#cleanups.push(kill);
    const tls = { verify: 'nothing', cert: await readFile(cert, 'utf8'), key: await readFile(key, 'utf8') } as const;
    const admin = await eventually(() => connectRedis({ host, port, tls, ...(password ? { password } : {}) }, true));
    this.#cleanups.push(() => admin.disconnect());
    const connections = async (): Promise<number> =>
      Number(/total_connections_received:(\d+)/.exec(await admin.info('stats'))?.[1] ?? assert.fail());
    return { port, address: `${host}:${port}`, admin, connections, kill };
  }
}

export function untilReply({ admin }: RedisNode, command: string, pattern: RegExp): Promise<void> {
  const [name = '', ...args] = command.split(' ');
  return eventually(async () => assert.match(String(await admin.call(name, ...args)), pattern));
}

async function meet(node: RedisNode, others: readonly RedisNode[]): Promise<void> {
  const [, bus = ''] = (await node.admin.config('GET', 'cluster-port')) as string[];
  for (const { admin } of others) await admin.call('CLUSTER', 'MEET', host, node.port, bus);
}

async function synchronized(replica: RedisNode): Promise<RedisNode> {
  await untilReply(replica, 'INFO replication', /master_link_status:up/);
  return replica;
}
