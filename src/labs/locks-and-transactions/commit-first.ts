import type { RedisTools, ServiceTools } from 'distributed-lab';
import { lockProduct, releaseScript } from './product-lock.ts';
import type { Purchase, Receipt } from './purchase.ts';
import { sell } from './sell.ts';

/** Holds a Redis lock until the transaction has ended. */
export const shop = (tools: ServiceTools & RedisTools) => ({
  async buy(purchase: Purchase): Promise<Receipt> {
    const { key, token } = await lockProduct(tools, purchase.product);
    try {
      return await tools.database.transaction((session) => sell(session, purchase));
    } finally {
      await tools.redis.eval(releaseScript, 1, key, token);
    }
  },
});
