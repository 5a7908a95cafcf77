import type { ServiceTools } from 'distributed-lab';
import type { Purchase, Receipt } from './purchase.ts';
import { sell } from './sell.ts';

/** Holds a session-level advisory lock on a pooled connection. */
export const shop = ({ database }: ServiceTools) => ({
  async buy(purchase: Purchase): Promise<Receipt> {
    return database.session(async (session) => {
      await session.query('SELECT pg_advisory_lock(hashtext($1))', [purchase.product]);
      await session.query('BEGIN');
      const receipt = await sell(session, purchase).catch(async (error: unknown) => {
        await session.query('ROLLBACK');
        throw error;
      });
      await session.query('COMMIT');
      // Unlock on the connection that took the lock.
      await session.query('SELECT pg_advisory_unlock(hashtext($1))', [purchase.product]);
      return receipt;
    });
  },
});
