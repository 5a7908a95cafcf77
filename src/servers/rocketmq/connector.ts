/** The RocketMQ client passed to the code under test. Every request is traced and is never retried. */

import type { RocketMq, RocketMqMessage } from '../../common/learner-api/api.ts';
import type { ClientLink } from '../../common/protocol/client-messages.ts';
import type { Tracer } from '../instrumentation/tracer.ts';
import { Remoting, requests } from './remoting.ts';
import { reader } from './stored-data.ts';
import {
  endTransaction,
  groups,
  messagesIn,
  offsetOf,
  prepare,
  producersOf,
  pull,
  type StoredMessage,
  storeOffset,
  topics,
} from './topics.ts';

/** Long-polling timeout in milliseconds. The broker checks for timed-out polls only every 5 seconds. */
const longPoll = 1000;

export async function connect(link: ClientLink, tracer: Tracer, service: string): Promise<RocketMq> {
  const checks: StoredMessage[] = [];
  let checked = Promise.withResolvers<undefined>();
  let connection: Remoting | undefined;

  /** Returns the connection, reconnecting if it has broken. */
  function broker(): Remoting {
    if (connection?.isOpen) return connection;
    connection = new Remoting(link, ({ code, body }) => {
      if (code !== requests.check) return;
      checks.push(...messagesIn(body));
      checked.resolve(undefined);
      checked = Promise.withResolvers();
    });
    return connection;
  }

  const producers = await producersOf(broker());

  async function nextCheck(): Promise<StoredMessage> {
    const open = broker();
    await open.ask(
      'heartbeat',
      {},
      JSON.stringify({ clientID: tracer.name, producerDataSet: [{ groupName: producers }] }),
    );
    for (;;) {
      const next = checks.shift();
      if (next) return next;
      const broken = await Promise.race([checked.promise, open.ended]);
      if (broken) throw broken;
    }
  }

  async function receive(): Promise<StoredMessage> {
    for (let from = await offsetOf(broker(), groups.consumers, topics.delivered); ; ) {
      const some = await pull(broker(), topics.delivered, from, longPoll);
      const next = some.find((message) => message.producers === producers);
      if (next) return next;
      from += some.length;
    }
  }

  async function resume(): Promise<void> {
    for (const { state, place } of (await reader()(broker())).halves) {
      // The broker reads only the commit log offset from the message ID.
      const msgId = place.toString(16).padStart(32, '0');
      if (state === 'given up') await broker().ask('resume', { topic: topics.delivered, msgId });
    }
  }

  const traced = <T>(name: string, args: object, send: () => Promise<T>): Promise<T> =>
    tracer.command(
      { operation: `rocketmq.${name}`, service, args, recorded: (reply) => (reply ? summarize(reply) : null) },
      send,
    );

  return {
    prepare: (key, body) => traced('prepare', { key }, () => prepare(broker(), producers, key, body)),
    commit: (half) =>
      traced('commit', summarize(half), () => endTransaction(broker(), half as StoredMessage, 'commit')),
    rollback: (half) =>
      traced('rollback', summarize(half), () => endTransaction(broker(), half as StoredMessage, 'rollback')),
    nextCheck: () => traced('check', [], nextCheck),
    receive: () => traced('receive', [], receive),
    acknowledge: (message) =>
      traced('ack', summarize(message), () =>
        storeOffset(broker(), groups.consumers, topics.delivered, message.offset + 1),
      ),
    resume: () => traced('resume', [], resume),
  };
}

/** Returns the message fields that are recorded in the history. */
function summarize({ key, checks }: Partial<RocketMqMessage>): object {
  return checks ? { key, checks } : { key };
}
