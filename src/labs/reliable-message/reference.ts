/** Builds this lab's producer on `patterns/reliable-message.ts`. The broker runs in a separate process. */
import type { ServiceTools } from 'distributed-lab';
import {
  checkTransaction,
  type HalfMessages,
  sendInTransaction,
  TransactionRefused,
} from '../../patterns/reliable-message.ts';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

export const orderService = ({ database, call }: ServiceTools) => {
  const broker: HalfMessages = {
    async prepare(transaction, payload) {
      const { half } = await call<{ half: string }>('message-broker', 'prepare', { transaction, payload });
      return half;
    },
    commit: (half) => call('message-broker', 'commit', { half }),
    rollback: (half) => call('message-broker', 'rollback', { half }),
  };

  return {
    /** Rejects an order that a status check has already rolled back. The order can be placed again with a new ID. */
    async order(order: Order) {
      const { id, customer, item, quantity, amount } = order;
      const insert = "INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')";
      try {
        await sendInTransaction(
          database,
          broker,
          JSON.stringify(order),
          ({ query }) => query(insert, [id, customer, item, quantity, amount]),
          id,
        );
        return { id, state: 'placed' };
      } catch (error) {
        if (error instanceof TransactionRefused) return { id, state: 'refused' };
        throw error;
      }
    },

    async check({ transaction }: { transaction: string }) {
      return { state: await checkTransaction(database, transaction) };
    },
  };
};
