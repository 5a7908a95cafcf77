/** The reference coordinator, built on `patterns/two-phase-commit.ts`. */
import type { DatabasesTools } from 'distributed-lab';
import { TransactionAborted, TwoPhaseCommit } from '../../patterns/two-phase-commit.ts';

type Name = 'orders' | 'inventory' | 'accounts';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

export const coordinator = ({ databases }: DatabasesTools<Name>) => {
  const commit = new TwoPhaseCommit('shop', databases, databases.orders);
  return {
    async order({ id, customer, item, quantity, amount }: Order) {
      try {
        await commit.transact({
          orders: ({ query }) =>
            query(`INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')`, [id, customer, item, quantity, amount]),
          async inventory({ query }) {
            await query('UPDATE stock SET quantity = quantity - $2 WHERE item = $1', [item, quantity]);
            await query('INSERT INTO shipments VALUES ($1, $2, $3)', [id, item, quantity]);
          },
          async accounts({ query }) {
            await query('UPDATE account SET balance = balance - $2 WHERE owner = $1', [customer, amount]);
            await query(`UPDATE account SET balance = balance + $1 WHERE owner = 'shop'`, [amount]);
            await query('INSERT INTO payments VALUES ($1, $2, $3)', [id, customer, amount]);
          },
        });
        return { outcome: 'committed' };
      } catch (error) {
        if (error instanceof TransactionAborted) return { outcome: 'aborted' };
        throw error;
      }
    },

    recover: () => commit.recover(),
  };
};
