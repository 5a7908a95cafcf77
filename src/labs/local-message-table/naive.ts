import type { BrokerTools, ServiceTools } from 'distributed-lab';

/** A customer's order. `amount` is in cents. */
export interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

type Entries = readonly (readonly [id: string, fields: readonly string[]])[];

/** Writes the order, then sends the message. */
export const orderService = ({ database, broker }: ServiceTools & BrokerTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    await database.transaction(async ({ query }) => {
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
    });
    await broker.xadd('messages', '*', 'key', customer, 'payload', JSON.stringify(order));
    return { id };
  },
});

/** Processes and acknowledges each message. Retries a failing message until it succeeds. */
export const stockService = ({ database, broker, pause }: ServiceTools & BrokerTools) => {
  async function handle({ id, item, quantity }: Order): Promise<void> {
    await database.transaction(async ({ query }) => {
      await query('INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)', [id, item, quantity]);
    });
  }

  return {
    async run() {
      await broker.xgroup('CREATE', 'messages', 'stock', '0', 'MKSTREAM').catch(() => {});
      // Read this consumer's pending (unacknowledged) messages first, then new messages.
      let from = '0';
      for (;;) {
        const asked = ['COUNT', 10, 'BLOCK', 1000, 'STREAMS', 'messages', from] as const;
        const answer = (await broker.xreadgroup('GROUP', 'stock', 'stock', ...asked)) as [string, Entries][] | null;
        const entries = answer?.[0]?.[1] ?? [];
        if (entries.length === 0) from = '>';
        for (const [id, fields] of entries) {
          const order: Order = JSON.parse(fields[fields.indexOf('payload') + 1] ?? '');
          while (
            !(await handle(order).then(
              () => true,
              () => false,
            ))
          )
            await pause(50);
          await broker.xack('messages', 'stock', id);
        }
      }
    },
  };
};
