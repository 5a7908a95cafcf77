/**
 * Asks a Redis Cluster node or a Sentinel which nodes its deployment has.
 * Sources: https://redis.io/commands/cluster-nodes/ and https://redis.io/docs/latest/develop/reference/sentinel-clients/
 */
import type { Redis } from 'ioredis';
import { hostAndPort } from '../../common/inspector/server-url.ts';
import type { Discovery } from '../../common/protocol/inspector/records.ts';

/** A primary with its replicas. Addresses have the form 'host:port'. */
export interface Shard {
  /** A Sentinel's name for the primary, or the first range of a cluster's slots. A failover does not change it. */
  readonly name: string;
  /** Distinguishes the primary from one that has the same address in another private network. */
  readonly nodeId: string;
  /** Empty if the deployment knows no valid address. */
  readonly primary: string;
  readonly replicas: readonly string[];
  readonly sentinels: readonly string[];
  /** Increases with each failover. */
  readonly epoch: number;
  /** Whether the deployment considers the primary down, or is replacing it. */
  readonly isFailing: boolean;
  /** Whether the cluster node that answered belongs to this shard. */
  readonly isOwn?: boolean;
}

/** The ACL rules that {@link readShards} needs. */
export const topologyAcl: Readonly<Record<Discovery['kind'], readonly string[]>> = {
  cluster: ['+cluster|nodes'],
  sentinel: ['+sentinel|masters', '+sentinel|replicas', '+sentinel|sentinels'],
};

/** The user consents to the address as it is displayed, so it may contain nothing but a host and a port. */
function addressOf(host = '', digits = ''): string {
  const port = /^\d+$/.test(digits) ? Number(digits) : 0;
  return /^([\w.-]{1,253}|[\da-f:.]{2,45})$/i.test(host) && port > 0 && port < 65_536
    ? hostAndPort({ host, port })
    : '';
}

/** @param ownHost the host of the node that answered, which does not know its address until it has met another node */
export function parseClusterNodes(reply: string, ownHost: string): Shard[] {
  const nodes = reply.split('\n').map((line) => {
    const [id = '', location = '', flagList = '', primaryId, , , epoch, , ...slots] = line.trim().split(' ');
    const [socket = '', hostname] = location.split(',');
    const [, ip, port] = /^([^@]*):(\d+)/.exec(socket) ?? [];
    const flags = flagList.split(',');
    const address = addressOf(hostname || ip || (flags.includes('myself') ? ownHost : ''), port);
    return { id, address, flags, primaryId, epoch, slots: slots.find((range) => /^\d+(-\d+)?$/.test(range)) };
  });
  const replicasOf = Map.groupBy(nodes, ({ primaryId }) => primaryId);
  return nodes
    .flatMap((node): Shard[] => {
      if (!node.slots || !node.flags.includes('master')) return [];
      const replicas = replicasOf.get(node.id) ?? [];
      const shard = {
        name: node.slots,
        nodeId: node.id,
        primary: node.address,
        replicas: replicas.flatMap(({ address }) => address || []).sort(),
        sentinels: [],
        epoch: Number(node.epoch) || 0,
        isFailing: node.flags.includes('fail'),
        isOwn: [node, ...replicas].some(({ flags }) => flags.includes('myself')),
      };
      return [shard];
    })
    .sort((a, b) => Number.parseInt(a.name, 10) - Number.parseInt(b.name, 10));
}

async function sentinelShards(redis: Redis, wanted: string | undefined): Promise<Shard[]> {
  type Fields = Partial<Record<'name' | 'ip' | 'port' | 'runid' | 'flags' | 'config-epoch', string>>;
  const ask = async (...args: string[]): Promise<Fields[]> =>
    ((await redis.call('sentinel', ...args)) as string[][]).map((list) =>
      Object.fromEntries(list.flatMap((field, i) => (i % 2 === 0 ? [[field, list[i + 1]]] : []))),
    );
  const addresses = async (...args: string[]): Promise<string[]> =>
    (await ask(...args)).flatMap(({ ip, port }) => addressOf(ip, port) || []).sort();
  const primaries = (await ask('masters')).filter(({ name }) => wanted === undefined || name === wanted);
  const shards = await Promise.all(
    primaries.map(async ({ name = '', ip, port, runid = '', flags = '', 'config-epoch': epoch }) => ({
      name,
      nodeId: runid,
      primary: addressOf(ip, port),
      replicas: await addresses('replicas', name),
      sentinels: await addresses('sentinels', name),
      epoch: Number(epoch) || 0,
      isFailing: /o_down|failover_in_progress/.test(flags),
    })),
  );
  return shards.sort((a, b) => a.name.localeCompare(b.name));
}

/** @param name selects one of a Sentinel's primaries */
export async function readShards(redis: Redis, kind: Discovery['kind'], name: string | undefined): Promise<Shard[]> {
  if (kind === 'sentinel') return sentinelShards(redis, name);
  return parseClusterNodes(String(await redis.call('cluster', 'nodes')), redis.options.host ?? '');
}
