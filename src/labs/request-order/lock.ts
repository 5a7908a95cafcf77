import type { BrokerTools, ServiceTools } from 'distributed-lab';
import { acquireRedisLock, releaseRedisLock } from '../../patterns/redis-lock.ts';
import * as naive from './naive.ts';

export const shop = naive.shop;

/** Holds a per-item lock while writing, so two instances do not write the same item at once. */
export const cartService = (tools: ServiceTools & BrokerTools) => {
  const { write, run } = naive.cartService(tools);
  return {
    async write(change: naive.Change) {
      const lease = await acquireRedisLock(tools.broker, `lock:${change.key}`, { ttl: 1000, retry: 20 });
      try {
        await write(change);
      } finally {
        await releaseRedisLock(tools.broker, lease);
      }
    },

    run,
  };
};
