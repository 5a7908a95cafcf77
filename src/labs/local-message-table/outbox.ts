import type { ServiceTools } from 'distributed-lab';
import { enqueue } from '../../patterns/local-message-table.ts';
import * as naive from './naive.ts';

type Order = naive.Order;

/** This consumer does not track which messages it has processed. */
export const stockService = naive.stockService;

/** Writes the message to the outbox in the order's transaction. The relay publishes it. */
export const orderService = ({ database }: ServiceTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    await database.transaction(async (session) => {
      const values = [id, customer, item, quantity, amount];
      await session.query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", values);
      await enqueue(session, customer, JSON.stringify(order));
    });
    return { id };
  },
});
