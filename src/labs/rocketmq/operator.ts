/** Simulates the broker's human operator. */
import type { RocketMqTools } from 'distributed-lab';

export const operator = ({ rocketmq }: Pick<RocketMqTools, 'rocketmq'>) => ({
  resume: () => rocketmq.resume(),
});
