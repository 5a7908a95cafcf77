/** The payments service in a fault search, where it can also deregister. It works with all three registries. */
import type { ConsulsTools, EurekasTools, ZooKeepersTools } from 'distributed-lab';
import { payments as onConsul } from '../cap-consul/payments.ts';
import { payments as onZooKeeper } from './payments.ts';

export const payments = (tools: ZooKeepersTools & ConsulsTools & EurekasTools) => ({
  /** A null address deregisters the service. */
  async register({ address, through }: { address: string | null; through: string }) {
    const [eureka, consul] = [tools.eurekas?.[through as 'eureka-1'], tools.consuls?.[through]];
    if (eureka) return address ? eureka.register('payments', address) : eureka.cancel('payments');
    if (address) return (consul ? onConsul : onZooKeeper)(tools).register({ address, through });
    if (consul) return consul.put('/v1/catalog/deregister', { Node: 'payments-machine' });
    const zookeeper = await tools.session(through);
    return zookeeper.delete('/services/payments').finally(() => zookeeper.close());
  },
});
