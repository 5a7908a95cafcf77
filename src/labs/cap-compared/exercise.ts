import type { ConsulPartTools, EurekasTools, Tools, ZooKeeperPartTools } from 'distributed-lab';

// Each `lookup` finds the payments service and returns { address } or { unknown: reason }.
// Change `onEureka` so that it never returns a stale address. It can query both 'eureka-1' and
// 'eureka-2'.
//zh-cn payments 在哪里？每个 `lookup` 返回 { address } 或 { unknown: 原因 }。
//zh-cn 让 `onEureka` 绝不返回旧地址。它连得上 'eureka-1' 和 'eureka-2'。

type Answer = { address: string } | { unknown: string };

async function within(pause: Tools['pause'], reading: Promise<string | undefined>): Promise<Answer> {
  const address = await Promise.race([reading.catch(() => undefined), pause(1000)]);
  return address ? { address } : { unknown: 'The lookup failed or timed out.' };
}

export const onZooKeeper = ({ zookeeper, pause }: ZooKeeperPartTools) => {
  const read = async () => (await zookeeper.get('/services/payments')).data;
  return { lookup: () => within(pause, read()) };
};

export const onConsul = ({ consul, pause }: ConsulPartTools) => {
  async function read() {
    const { body } = await consul.get<Record<string, unknown>[]>('/v1/catalog/service/payments');
    return body[0] && `${body[0].ServiceAddress}:${body[0].ServicePort}`;
  }
  return { lookup: () => within(pause, read()) };
};

export const onEureka = ({ eurekas, pause }: EurekasTools) => {
  async function read() {
    const [near] = await eurekas['eureka-2'].instances('payments');
    return near;
  }
  return { lookup: () => within(pause, read()) };
};
