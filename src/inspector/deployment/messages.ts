/** Explains what is not inspected in a deployment. Limitations name no address, because shared pages keep them. */
import type { Discovery, ServerRecord } from '../../common/protocol/inspector/records.ts';
import { text } from '../../common/text/text.ts';
import type { Limitation } from '../../servers/core/sampler.ts';
import { aclCommand } from '../../servers/redis/sampler-commands.ts';
import { topologyAcl } from '../../servers/redis/topology.ts';
import { primaryPasswordVariable } from '../sampling/target.ts';
import type { DiscoveryProblem } from './shard-finder.ts';

type ServerError = NonNullable<ServerRecord['error']>;

export const notFollowed: Limitation = {
  code: 'not-followed',
  text: text(
    'This Sentinel stores no locks, and its primaries are not being inspected.',
    '该服务器是 Sentinel，本身不保存锁，它监控的主节点尚未检查。',
  ),
};

export const failingOver: Limitation = {
  code: 'failover',
  text: text(
    'The other nodes consider this primary down or are replacing it, so its locks may be out of date.',
    '其他节点认为该主节点已下线，或正在替换它，锁的状态可能已过时。',
  ),
};

export function discoveryLimitation(
  problem: DiscoveryProblem | 'full',
  kind: Discovery['kind'],
  user: string | undefined,
): Limitation {
  const grant = aclCommand(user, topologyAcl[kind]);
  const texts = {
    denied: text(
      `This account cannot list the primaries. Ask an administrator to run: ${grant}`,
      `该账号无权列出主节点。请让管理员执行：${grant}`,
    ),
    empty:
      kind === 'cluster'
        ? text(
            'This cluster has no primary with slots. Check CLUSTER NODES.',
            '该集群没有已分配槽的主节点。请查看 CLUSTER NODES。',
          )
        : text(
            "This Sentinel monitors no matching primary. Check SENTINEL MASTERS and the URL's primaryName.",
            '该 Sentinel 没有监控符合条件的主节点。请核对 SENTINEL MASTERS 和 URL 中的 primaryName。',
          ),
    unanswered: text(
      'The current primaries could not be listed, so a failover may go unnoticed.',
      '无法获取当前的主节点列表，可能察觉不到故障转移。',
    ),
    full: text(
      'Some primaries are not inspected, because the Inspector has reached its limit of servers. Inspect them separately.',
      '检查器连接的服务器数量已达上限，部分主节点未被检查。请单独检查它们。',
    ),
  };
  return { code: 'discovery-failed', text: texts[problem] };
}

/** @param address empty if it is unknown */
export function notContacted(address: string): ServerError {
  if (!address) {
    return {
      code: 'unreachable',
      text: text('No valid address was announced for this primary.', '该主节点没有公布有效的地址。'),
      next: text('Check CLUSTER NODES or SENTINEL MASTERS.', '请查看 CLUSTER NODES 或 SENTINEL MASTERS。'),
    };
  }
  return {
    code: 'consent-required',
    text: text(
      `The primary is now ${address}, which you have not allowed the Inspector to contact, so its locks are unknown.`,
      `主节点现为 ${address}，你尚未允许检查器连接它，因此其锁状态未知。`,
    ),
    next: text('Allow the new address to continue.', '允许连接这个新地址后即可继续。'),
  };
}

/** Replaces advice that assumes that the user wrote the address. */
export function atPrimary(error: ServerError, kind: Discovery['kind']): ServerError {
  if (error.code === 'unreachable') {
    const next = text(
      'Its locks are unknown until it answers or a replica replaces it. If this announced address is internal to Docker, Kubernetes or another network, run the Inspector there, or attach to each primary by an address that you can reach.',
      '在它恢复响应或被从节点取代之前，其锁状态未知。如果这个公布的地址是 Docker、Kubernetes 或其他网络的内部地址，请在该网络中运行检查器，或用可达的地址逐个连接主节点。',
    );
    return { ...error, next };
  }
  if (error.code !== 'access-denied') return error;
  const next =
    kind === 'cluster'
      ? text(
          'Create the account on every node. Redis does not replicate accounts.',
          '请在每个节点上创建该账号，Redis 不会复制账号。',
        )
      : text(
          `If the primaries have their own account, add primaryUser and primaryPassword to the Sentinel's URL. dlab also reads ${primaryPasswordVariable}.`,
          `如果主节点使用单独的账号，请在 Sentinel 的 URL 中添加 primaryUser 和 primaryPassword 参数。dlab 也会读取 ${primaryPasswordVariable}。`,
        );
  return { ...error, next };
}
