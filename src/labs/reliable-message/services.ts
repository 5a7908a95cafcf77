/** The services that the lab provides for every client: the transactional message broker and the stock consumer. */
import type { BrokerTools, ServiceTools } from 'distributed-lab';
import { type Handle, Inbox, skipParked } from '../../patterns/message-inbox.ts';
import { type StatusCheck, TransactionBroker, type TransactionState } from '../../patterns/reliable-message.ts';
import { StreamConsumer } from '../../patterns/stream-consumer.ts';

/** The same number of status checks as RocketMQ, at much shorter intervals (in milliseconds). */
const defaults = { name: 'message-broker', first: 0, interval: 50, checks: 15 };

/** A RocketMQ-style broker backed by Redis streams. */
export const messageBroker = ({ broker, call, pause }: BrokerTools) => {
  const topic = new TransactionBroker(broker, 'messages');
  const ask: StatusCheck = async (transaction) => {
    const { state } = await call<{ state: TransactionState }>('order-service', 'check', { transaction });
    return state;
  };
  const open = async (): Promise<boolean> =>
    (await broker.xlen('{messages}:half')) > Object.keys(await topic.parked()).length;

  return {
    /** Delivers an ordinary message. */
    async send({ key, payload }: { key: string; payload: string }) {
      await broker.xadd('messages', '*', 'key', key, 'number', '1', 'payload', payload);
      return {};
    },

    async prepare({ transaction, payload }: { transaction: string; payload: string }) {
      return { half: await topic.prepare(transaction, payload) };
    },

    async commit({ half }: { half: string }) {
      return topic.commit(half);
    },

    async rollback({ half }: { half: string }) {
      return topic.rollback(half);
    },

    /** Runs status checks until every half message is delivered, discarded or parked. */
    async checkBack({ checks = defaults.checks }: { checks?: number }) {
      await topic.open();
      while (await open()) {
        await topic.check(ask, { ...defaults, checks });
        await pause(defaults.interval / 2);
      }
      return { parked: Object.values(await topic.parked()) };
    },

    /** Rechecks the parked messages at an operator's request. */
    async resume() {
      for (const [half, transaction] of Object.entries(await topic.parked())) {
        const state = await ask(transaction).catch(() => 'unknown');
        if (state === 'committed') await topic.commit(half);
        if (state === 'rolled-back') await topic.rollback(half);
      }
      return { parked: Object.values(await topic.parked()) };
    },
  };
};

const withdraw: Handle = async (session, { payload }) => {
  const { id, item, quantity } = JSON.parse(payload);
  await session.query('INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)', [id, item, quantity]);
};

/** An idempotent consumer. Each message takes effect once, no matter how many times it is delivered. */
export const stockService = ({ database, broker, call }: ServiceTools & BrokerTools) => ({
  async run() {
    const options = { stream: 'messages', group: 'stock', name: 'stock', retry: 20 };
    await new StreamConsumer(broker, new Inbox(database, withdraw).take, options).run(new AbortController().signal);
  },

  /** Sends the producer a failure notice for each parked message. The message stays parked until a notice is accepted. */
  async report() {
    const { rows } = await database.query<{ key: string; payload: string; error: string }>(
      'SELECT key, payload, error FROM inbox_trouble WHERE parked ORDER BY key',
    );
    for (const { key, payload, error } of rows) {
      await call('order-service', 'compensate', { id: JSON.parse(payload).id, reason: error }).then(
        () => skipParked(database, key, 1),
        () => {},
      );
    }
  },
});
