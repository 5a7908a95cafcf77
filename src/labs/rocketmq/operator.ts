/** The person who looks after the broker. */
import type { RocketMqTools } from 'distributed-lab';

export const operator = ({ rocketmq }: Pick<RocketMqTools, 'rocketmq'>) => ({
  resume: () => rocketmq.resume(),

  /** Leaves a half message, as another instance of the producer does that dies right after it. */
  async abandon(order: { id: string }) {
    await rocketmq.prepare(order.id, JSON.stringify(order));
  },
});
