/** Implements this lab's services with `patterns/keyed-queue.ts`, using one partition for each of the two instances. */
import type { BrokerTools, ServiceTools } from 'distributed-lab';
import { type Handle, KeyedQueueWorker, send } from '../../patterns/keyed-queue.ts';
import type { Change } from './naive.ts';

const queue = { stream: 'queue', partitions: 2 } as const;
const instances = ['service-1', 'service-2'];

/** Appends each change to its item's partition, where the partition's consumer picks it up. */
export const shop = ({ broker }: BrokerTools) => ({
  async send(change: Change) {
    const { key, version } = change;
    await send(broker, { key, number: version, payload: JSON.stringify(change) }, queue);
  },
});

const write: Handle = async (session, { payload }) => {
  const { key, version, quantity }: Change = JSON.parse(payload);
  if (quantity === null) await session.query('DELETE FROM entry WHERE key = $1', [key]);
  else
    await session.query(
      `INSERT INTO entry (key, version, value) VALUES ($1, $2, $3)
       ON CONFLICT (key) DO UPDATE SET version = EXCLUDED.version, value = EXCLUDED.value`,
      [key, version, quantity],
    );
};

export const cartService = ({ name, database, broker }: ServiceTools & BrokerTools) => ({
  async run() {
    const options = { ...queue, name, home: [instances.indexOf(name)], lease: 500 };
    await new KeyedQueueWorker(broker, database, write, options).run(new AbortController().signal);
  },

  /** Rejects direct calls, because all changes arrive through the queue. */
  async write() {
    throw new Error('Changes must be sent through the queue.');
  },
});
