import type { RedisTools, ServiceTools } from 'distributed-lab';
import { lockProduct, releaseScript } from './product-lock.ts';
import type { Purchase, Receipt } from './purchase.ts';
import { sell } from './sell.ts';

/** Locks and unlocks inside the transaction, like the body of a Spring @Transactional method. */
export const shop = (tools: ServiceTools & RedisTools) => ({
  async buy(purchase: Purchase): Promise<Receipt> {
    return tools.database.transaction(async (session) => {
      const { key, token } = await lockProduct(tools, purchase.product);
      try {
        return await sell(session, purchase);
      } finally {
        // COMMIT is sent only after this callback returns.
        await tools.redis.eval(releaseScript, 1, key, token);
      }
    });
  },
});
