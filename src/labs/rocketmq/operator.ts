/** Simulates the broker's human operator. */
import type { RocketMqTools } from 'distributed-lab';

export const operator = ({ rocketmq }: Pick<RocketMqTools, 'rocketmq'>) => ({
  resume: () => rocketmq.resume(),

  /** Leaves a half message unresolved, as if another producer instance had crashed right after sending it. */
  async abandon(order: { id: string }) {
    await rocketmq.prepare(order.id, JSON.stringify(order));
  },
});
