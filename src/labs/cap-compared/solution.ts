import type { ConsulPartTools, EurekasTools, Tools, ZooKeeperPartTools } from 'distributed-lab';

type Answer = { address: string } | { unknown: string };

/** Returns 'unknown' if the read fails or takes longer than one second. */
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
    const [far] = await eurekas['eureka-1'].instances('payments');
    // Either server could be out of date, so return the address only if both agree.
    return near === far ? near : undefined;
  }
  return { lookup: () => within(pause, read()) };
};
