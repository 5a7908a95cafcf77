import type { ServiceTools } from 'distributed-lab';
import * as reference from './reference.ts';

/** Sends messages like the reference client, and also handles the consumer's failure notices. */
export const orderService = (tools: ServiceTools) => ({
  ...reference.orderService(tools),

  async compensate({ id, reason }: { id: string; reason: string }) {
    await tools.database.transaction(async ({ query }) => {
      // Only the first copy of a notice finds the order still placed.
      const cancel = "UPDATE orders SET status = 'canceled' WHERE id = $1 AND status = 'placed'";
      if ((await query(cancel, [id])).rowCount === 0) return;
      const refund = `INSERT INTO refund (order_id, amount)
        SELECT id, amount FROM orders JOIN card USING (customer) WHERE id = $1`;
      if ((await query(refund, [id])).rowCount === 1) return;
      // The customer has no card to refund, so an operator must take over.
      await query('INSERT INTO alert (order_id, reason) VALUES ($1, $2)', [id, `No card to refund: ${reason}`]);
    });
    return { id };
  },
});
