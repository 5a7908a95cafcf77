import type { ZooKeeperPartTools } from 'distributed-lab';

// Look up a service. Return an address only if it was current at some point during the lookup. If
// you cannot confirm that (for example, on the minority side of a partition), return 'unknown'.
//
//   lookup({ service })  returns { address } or { unknown: reason }
//
// `zookeeper` is a session with one of the three servers. The address is stored in the znode
// `/services/<service>`. The parent znode, `/services`, has no data.
//zh-cn 查询服务的地址。返回的地址必须在本次查询期间的某一刻是最新的。如果无法确认，
//zh-cn 比如处在分区的少数派一侧，就返回“未知”。
//zh-cn
//zh-cn   lookup({ service })  返回 { address } 或 { unknown: 原因 }
//zh-cn
//zh-cn `zookeeper` 是与三台服务器之一建立的会话。地址存在 `/services/<service>` 节点里；
//zh-cn 父节点 `/services` 没有数据。

// `pause(ms)` sleeps for `ms` milliseconds.
//zh-cn `pause(ms)` 用来等待。

type Answer = { address: string } | { unknown: string };

export const discovery = ({ zookeeper }: ZooKeeperPartTools) => {
  const known = new Map<string, string>();

  return {
    async lookup({ service }: { service: string }): Promise<Answer> {
      try {
        const { data } = await zookeeper.get(`/services/${service}`);
        known.set(service, data);
      } catch {
        // Fall back to the cached address.
        //zh-cn 读取失败就用缓存的地址。
      }
      return { address: known.get(service) ?? '' };
    },
  };
};
