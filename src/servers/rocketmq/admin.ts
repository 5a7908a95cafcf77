import { createHash } from 'node:crypto';
import { closeOnError } from '../../platform/close-resource.ts';
import { retryUntilReady } from '../../platform/timeouts.ts';
import type { Endpoint, ObservedState, ServerAdmin } from '../core/admin.ts';
import { poll } from '../core/polling.ts';
import { Remoting } from './remoting.ts';
import { type Reader, reader } from './stored-data.ts';
import {
  brokerStats,
  dispatched,
  endTransaction,
  groups,
  lastOffsetOf,
  prepare,
  storeOffset,
  topics,
} from './topics.ts';

async function withBroker<T>(endpoint: Endpoint, use: (broker: Remoting) => Promise<T>): Promise<T> {
  const broker = new Remoting(endpoint);
  return use(broker).finally(() => broker.close());
}

/** Has a message go its way: the first is slow, and the broker answers before it takes one. */
async function tryOut(broker: Remoting): Promise<{ readonly version: string }> {
  await endTransaction(broker, await prepare(broker, groups.reset, 'ready', '{}'), 'commit');
  await reader()(broker);
  const { brokerVersionDesc = '' } = await brokerStats(broker);
  return { version: brokerVersionDesc.slice(1).replaceAll('_', '.') };
}

async function reset(broker: Remoting): Promise<void> {
  await dispatched(broker);
  for (const topic of Object.values(topics)) {
    const last = await lastOffsetOf(broker, topic);
    for (const group of [groups.reset, groups.consumers]) await storeOffset(broker, group, topic, last);
  }
}

interface Entry extends Pick<ObservedState, 'key' | 'cause'> {
  readonly value: string;
  /** Why it is no more. */
  readonly gone: string | undefined;
}

/** As `docs/history.md` tells it. Messages come first: of a half message that has ended, the message is known by then. */
async function contentOf(broker: Remoting, read: Reader = reader()): Promise<Entry[]> {
  const { halves, messages, acknowledged } = await read(broker);
  return [
    ...messages.map(({ key, offset }, i) => ({
      ...{ key: `messages/${i + 1}`, value: JSON.stringify({ key }), cause: 'delivered' },
      gone: offset < acknowledged ? 'acknowledged' : undefined,
    })),
    ...halves.map(({ key, checks, state }, i) => ({
      key: `half/${i + 1}`,
      value: JSON.stringify({ key, checks, ...(state === 'given up' && { state }) }),
      cause: state === 'given up' ? state : checks > 0 ? 'checked' : 'prepared',
      gone: state === 'ended' ? state : undefined,
    })),
  ];
}

/** RocketMQ: one broker without a name server, with one topic. */
export const rocketMqAdmin: ServerAdmin = {
  kind: 'rocketmq',
  ready: (endpoint, signal) => retryUntilReady(signal, 100, () => withBroker(endpoint, tryOut)),
  reset: (endpoint) => withBroker(endpoint, reset),

  async fingerprint(endpoint) {
    return createHash('sha256')
      .update(JSON.stringify(await withBroker(endpoint, contentOf)))
      .digest('hex');
  },

  async observe(endpoint, prefixes, saw, onConnection) {
    const told = new Map<string, Entry>();
    const read = reader();
    let broker = new Remoting(endpoint);
    const polling = poll(async (signal) => {
      signal.throwIfAborted();
      if (!broker.isOpen) broker = new Remoting(endpoint);
      for (const entry of await contentOf(broker, read)) {
        const { key, value, cause, gone } = entry;
        if (!prefixes.some((prefix) => key.startsWith(prefix))) continue;
        if (told.get(key)?.value !== value) saw({ key, value, left: null, cause });
        if (gone && !told.get(key)?.gone) saw({ key, value: null, left: null, cause: gone });
        told.set(key, entry);
      }
    }, onConnection);
    const { look, close } = await closeOnError(polling, () => broker.close());
    return { look, close: () => close().finally(() => broker.close()) };
  },
};
