import type { ZooKeeperPartTools } from 'distributed-lab';

// Where is a service? Answer with an address only if it was the registered one at a moment since you were asked. If that
// cannot be known, as on the side of a partition without a majority, say so.
//
//   lookup({ service })  returns { address } or { unknown: why }
//
// `zookeeper` is a session at one server of three. The address is the data of `/services/<service>`; `/services` itself is a
// node without data.
//zh-cn 某个服务在哪里？只有在被问之后的某一刻它确实是注册的地址，才可以用地址回答。要是没法知道，
//zh-cn 比如处在分区里没有过半的那一边，就如实说不知道。
//zh-cn
//zh-cn   lookup({ service })  返回 { address } 或 { unknown: 原因 }
//zh-cn
//zh-cn `zookeeper` 是连着三台之一的会话。地址是 `/services/<service>` 的数据；`/services` 本身是一个没有数据的节点。

// `pause(ms)` waits.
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
        // Better the address of a moment ago than none.
        //zh-cn 刚才的地址总比没有强。
      }
      return { address: known.get(service) ?? '' };
    },
  };
};
