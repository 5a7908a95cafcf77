import type { ServiceTools } from 'distributed-lab';
import type { Purchase, Receipt } from './purchase.ts';
import { sell } from './sell.ts';

/** Holds a transaction-level advisory lock, which Postgres releases on commit or rollback. */
export const shop = ({ database }: ServiceTools) => ({
  async buy(purchase: Purchase): Promise<Receipt> {
    return database.transaction(async (session) => {
      await session.query('SELECT pg_advisory_xact_lock(hashtext($1))', [purchase.product]);
      return sell(session, purchase);
    });
  },
});
