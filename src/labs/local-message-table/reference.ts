/** Builds this lab's services on `patterns/local-message-table.ts`, `message-inbox.ts` and `stream-consumer.ts`. */
import type { BrokerTools, ServiceTools } from 'distributed-lab';
import { type Handle, Inbox } from '../../patterns/message-inbox.ts';
import { StreamConsumer } from '../../patterns/stream-consumer.ts';
import * as outbox from './outbox.ts';

/** Reuses the producer from the `outbox` client, which needs no changes. */
export const orderService = outbox.orderService;

const withdraw: Handle = async (session, { payload }) => {
  const { id, item, quantity } = JSON.parse(payload);
  await session.query('INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)', [id, item, quantity]);
};

export const stockService = ({ database, broker }: ServiceTools & BrokerTools) => ({
  async run() {
    const options = { stream: 'messages', group: 'stock', name: 'stock', retry: 20 };
    await new StreamConsumer(broker, new Inbox(database, withdraw).take, options).run(new AbortController().signal);
  },
});
