import type { BrokerTools, ServiceTools, Session } from 'distributed-lab';

type Order = { id: string; customer: string; item: string; quantity: number; amount: number };
type Batch = [stream: string, entries: [id: string, fields: string[]][]][] | null;

const CONSUMER = 'stock-service';
const PLACE = "INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')";
const ENQUEUE = 'INSERT INTO outbox (key, number, payload) VALUES ($1, outbox_number($1), $2)';
const BLOCKED = 'SELECT 1 FROM inbox_trouble WHERE key = $1 AND number <= $2 AND parked';
const PARK = `INSERT INTO inbox_trouble (key, number, payload, tries, error, parked)
  VALUES ($1, $2, $3, $4, $5, true) ON CONFLICT DO NOTHING`;
const RECEIVE = 'INSERT INTO inbox (key, number) VALUES ($1, $2) ON CONFLICT DO NOTHING';
const WITHDRAW = 'INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)';

export const orderService = ({ database }: ServiceTools) => ({
  async order(order: Order) {
    await database.transaction(async ({ query }) => {
      await query(PLACE, [order.id, order.customer, order.item, order.quantity, order.amount]);
      await query(ENQUEUE, [order.customer, JSON.stringify(order)]);
    });
    return { id: order.id };
  },
});

async function apply({ query }: Session, key: string, number: string, payload: string) {
  if ((await query(BLOCKED, [key, number])).rowCount > 0) {
    await query(PARK, [key, number, payload, 0, 'blocked']);
  } else if ((await query(RECEIVE, [CONSUMER, number])).rowCount === 1) {
    const { id, item, quantity }: Order = JSON.parse(payload);
    await query(WITHDRAW, [id, item, quantity]);
  }
}

export const stockService = ({ database, broker, pause }: ServiceTools & BrokerTools) => {
  async function consume([, key = '', , number = '', , payload = '']: string[]) {
    for (let tries = 1; ; tries++) {
      try {
        return await database.transaction((session) => apply(session, key, number, payload));
      } catch (error) {
        if (tries === 5) return database.query(PARK, [key, number, payload, tries, String(error)]);
        await pause(20);
      }
    }
  }

  return {
    async run() {
      await broker.xgroup('CREATE', 'messages', 'stock', '0', 'MKSTREAM').catch(() => {});
      for (let cursor = '0'; ; ) {
        const options = ['COUNT', 10, 'BLOCK', 1000, 'STREAMS', 'messages', cursor] as const;
        const batch = (await broker.xreadgroup('GROUP', 'stock', CONSUMER, ...options)) as Batch;
        const entries = batch?.[0]?.[1] ?? [];
        if (entries.length === 0) cursor = '>';
        for (const [id, fields] of entries) {
          await consume(fields);
          await broker.xack('messages', 'stock', id);
        }
      }
    },
  };
};
