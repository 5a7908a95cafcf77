/** Creates the unpaid orders that the fault search then pays for. */
import type { ServiceTools } from 'distributed-lab';
import type { Payment } from './naive.ts';

export const storefront = ({ database }: ServiceTools) => ({
  async place({ order, customer, amount }: Payment) {
    const insert = "INSERT INTO orders VALUES ($1, $2, 'book', 1, $3, 'placed') ON CONFLICT DO NOTHING";
    await database.query(insert, [order, customer, amount]);
  },
});
