import type { BrokerTools, ServiceTools } from 'distributed-lab';
import * as naive from './naive.ts';

type Order = naive.Order;

export const stockService = naive.stockService;

/** Sends the message before the transaction commits, so that the message cannot be lost. */
export const orderService = ({ database, broker }: ServiceTools & BrokerTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    await database.transaction(async ({ query }) => {
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
      await broker.xadd('messages', '*', 'key', customer, 'payload', JSON.stringify(order));
    });
    return { id };
  },
});
