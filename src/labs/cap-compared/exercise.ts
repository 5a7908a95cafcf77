import type { ConsulPartTools, EurekasTools, Tools, ZooKeeperPartTools } from 'distributed-lab';

// Where is payments? Each `lookup` resolves with { address } or { unknown: why }.
// Have `onEureka` never tell an address that has been replaced. It reaches 'eureka-1' and 'eureka-2'.
//zh-cn payments 在哪里？每个 `lookup` 返回 { address } 或 { unknown: 原因 }。
//zh-cn 让 `onEureka` 绝不返回旧地址。它连得上 'eureka-1' 和 'eureka-2'。

type Answer = { address: string } | { unknown: string };

async function within(pause: Tools['pause'], reading: Promise<string | undefined>): Promise<Answer> {
  const address = await Promise.race([reading.catch(() => undefined), pause(1000)]);
  return address ? { address } : { unknown: 'It could not be found out.' };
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
