import type { ConsulPartTools } from 'distributed-lab';

// Look up a service. Return an address only if it was current at some point during the lookup. If
// you cannot confirm that (for example, on the minority side of a partition), return 'unknown'.
//
//   lookup({ service })  returns { address } or { unknown: reason }
//
// `consul` is an HTTP client for one of the three servers. `pause(ms)` sleeps for `ms`
// milliseconds.
//zh-cn 查询服务的地址。返回的地址必须在本次查询期间的某一刻是最新的。如果无法确认，
//zh-cn 比如处在分区的少数派一侧，就返回“未知”。
//zh-cn
//zh-cn   lookup({ service })  返回 { address } 或 { unknown: 原因 }
//zh-cn
//zh-cn `consul` 是 HTTP 客户端，连接三台服务器中的一台。`pause(ms)` 用来等待。

type Registered = { ServiceAddress: string; ServicePort: number };
type Answer = { address: string } | { unknown: string };

export const discovery = ({ consul }: ConsulPartTools) => ({
  async lookup({ service }: { service: string }): Promise<Answer> {
    const { body } = await consul.get<Registered[]>(`/v1/catalog/service/${service}?stale`);
    const [found] = body;
    return found
      ? { address: `${found.ServiceAddress}:${found.ServicePort}` }
      : { unknown: 'The service is not registered.' };
  },
});
