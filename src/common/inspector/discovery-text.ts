/** The offer to inspect discovered Redis nodes, as the editor, the panel and the CLI word it. */

import type { Discovery } from '../protocol/inspector/records.ts';
import { type Text, text } from '../text/text.ts';

export const followHint = text(
  'To inspect the primaries and follow a failover, run dlab inspect again with --follow-primaries. It sends your credentials to these addresses.',
  '要检查各主节点并跟随故障转移，请加上 --follow-primaries 重新运行 dlab inspect。你的凭据会发送到这些地址。',
);

export function discoveryText({ kind, following }: Discovery): Text {
  if (following)
    return text('New Redis nodes were found and have not been contacted.', '发现了新的 Redis 节点，尚未连接。');
  return kind === 'cluster'
    ? text(
        'This is one node of a Redis Cluster, and has only the locks of its own shard.',
        '这是 Redis Cluster 的一个节点，只有所在分片的锁。',
      )
    : text(
        'This is a Sentinel. The locks are on its primaries, which have not been contacted.',
        '这是一个 Sentinel。锁保存在它监控的主节点上，这些节点尚未连接。',
      );
}

const roles: Readonly<Record<Discovery['nodes'][number]['role'], Text>> = {
  primary: text('Primaries', '主节点'),
  replica: text('Replicas that may be promoted', '可能被提升的从节点'),
  sentinel: text('Other Sentinels', '其他 Sentinel'),
};

/** Returns one line for each role. */
export function addressLines({ nodes }: Discovery): Text[] {
  return Object.entries(roles).flatMap(([role, title]) => {
    const addresses = nodes.filter((node) => node.role === role).map(({ address }) => address);
    return addresses.length > 0
      ? text(`${title.en}: ${addresses.join(', ')}`, `${title['zh-cn']}：${addresses.join('、')}`)
      : [];
  });
}

export const followLabel = text('Inspect primaries…', '检查主节点…');
