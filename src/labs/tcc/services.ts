/** The order and stock services. Each has its own database and uses the fence in `patterns/tcc-participant.ts`. */
import type { ServiceTools } from 'distributed-lab';
import { TccParticipant, TccRefused } from '../../patterns/tcc-participant.ts';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  /** Amount in cents. */
  readonly amount: number;
}

export const orderService = ({ database }: ServiceTools) =>
  new TccParticipant<Order>(database, {
    reserve: ({ query }, { id, customer, item, quantity, amount }) =>
      query(`INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'pending')`, [id, customer, item, quantity, amount]),
    confirm: ({ query }, { id }) => query(`UPDATE orders SET status = 'placed' WHERE id = $1`, [id]),
    cancel: ({ query }, { id }) => query(`UPDATE orders SET status = 'cancelled' WHERE id = $1`, [id]),
  });

export const stockService = ({ database }: ServiceTools) =>
  new TccParticipant<Order>(database, {
    async reserve({ query }, { item, quantity }) {
      const { rowCount } = await query(
        `UPDATE stock SET quantity = quantity - $2, reserved = reserved + $2 WHERE item = $1 AND quantity >= $2`,
        [item, quantity],
      );
      if (rowCount === 0) throw new TccRefused('sold out');
    },
    async confirm({ query }, { id, item, quantity }) {
      await query('UPDATE stock SET reserved = reserved - $2 WHERE item = $1', [item, quantity]);
      await query('INSERT INTO shipment VALUES ($1, $2, $3)', [id, item, quantity]);
    },
    cancel: ({ query }, { item, quantity }) =>
      query('UPDATE stock SET quantity = quantity + $2, reserved = reserved - $2 WHERE item = $1', [item, quantity]),
  });
