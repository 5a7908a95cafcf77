/** The payments service in a fault search, for all three registries. It can also deregister, or add another service. */
import type { ConsulsTools, EurekasTools, ZooKeepersTools } from 'distributed-lab';
import { payments as onConsul } from '../cap-consul/payments.ts';
import { payments as onZooKeeper } from './payments.ts';

export const payments = (tools: ZooKeepersTools & ConsulsTools & EurekasTools) => ({
  /** A null address deregisters the service. */
  async register({ service, address, through }: { service?: string; address: string | null; through: string }) {
    const [eureka, consul] = [tools.eurekas?.[through as 'eureka-1'], tools.consuls?.[through]];
    if (eureka) return address ? eureka.register('payments', address) : eureka.cancel('payments');
    if (address && service === 'mail') return addMail(tools, address, through);
    if (address) return (consul ? onConsul : onZooKeeper)(tools).register({ address, through });
    if (consul) return consul.put('/v1/catalog/deregister', { Node: 'payments-machine' });
    const zookeeper = await tools.session(through);
    return zookeeper.delete('/services/payments').finally(() => zookeeper.close());
  },
});

async function addMail({ consuls, session }: ZooKeepersTools & ConsulsTools, address: string, through: string) {
  const [Address, port] = address.split(':');
  const entry = { Node: 'mail-machine', Address, Service: { Service: 'mail', Address, Port: Number(port) } };
  if (consuls) return consuls[through]?.put('/v1/catalog/register', entry);
  const zookeeper = await session(through);
  await zookeeper.create('/services/mail', '', 'persistent');
  return zookeeper.set('/services/mail', address).finally(() => zookeeper.close());
}
