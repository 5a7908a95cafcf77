/** The service that clients look up. It can register with ZooKeeper, Consul or Eureka. */
import type { ConsulsTools, EurekasTools, ZooKeepersTools } from 'distributed-lab';
import { payments as onZooKeeper } from '../cap/payments.ts';
import { payments as onConsul } from '../cap-consul/payments.ts';

export const payments = (tools: ZooKeepersTools & ConsulsTools & EurekasTools) => ({
  async register(request: { address: string; through: string }) {
    const { address, through } = request;
    if (through === 'eureka-1') return tools.eurekas[through].register('payments', address);
    return (through in tools.consuls ? onConsul : onZooKeeper)(tools).register(request);
  },
});
