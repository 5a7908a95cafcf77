/** The reference account service, built on `patterns/tcc-participant.ts`. */
import type { ServiceTools } from 'distributed-lab';
import { TccParticipant, TccRefused } from '../../patterns/tcc-participant.ts';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly amount: number;
}

export const accountService = ({ database }: ServiceTools) =>
  new TccParticipant<Order>(database, {
    async reserve({ query }, { customer, amount }) {
      const { rowCount } = await query(
        'UPDATE account SET balance = balance - $2, reserved = reserved + $2 WHERE owner = $1 AND balance >= $2',
        [customer, amount],
      );
      if (rowCount === 0) throw new TccRefused(`${customer} has insufficient funds`);
    },
    async confirm({ query }, { id, customer, amount }) {
      await query('UPDATE account SET reserved = reserved - $2 WHERE owner = $1', [customer, amount]);
      await query(`UPDATE account SET balance = balance + $1 WHERE owner = 'shop'`, [amount]);
      await query('INSERT INTO payment (order_id, customer, amount) VALUES ($1, $2, $3)', [id, customer, amount]);
    },
    cancel: ({ query }, { customer, amount }) =>
      query('UPDATE account SET balance = balance + $2, reserved = reserved - $2 WHERE owner = $1', [customer, amount]),
  });
