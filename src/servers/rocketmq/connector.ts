/** RocketMQ as a client's code is handed it: each request is told to the tracer, and is sent once. */

import type { Tracer } from '../../instrumentation/tracer.ts';
import type { RocketMq, RocketMqMessage } from '../../learner-api/api.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';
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

/** So long the broker keeps a consumer waiting before it is asked anew, ms; it looks at the time every 5 s. */
const longPoll = 1000;

export async function connect(link: ClientLink, tracer: Tracer, service: string): Promise<RocketMq> {
  const checks: StoredMessage[] = [];
  let checked = Promise.withResolvers<undefined>();
  let connection: Remoting | undefined;

  /** The connection, made anew when it has broken. */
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
      // Of a message's id only the place in the log is read.
      const msgId = place.toString(16).padStart(32, '0');
      if (state === 'given up') await broker().ask('resume', { topic: topics.delivered, msgId });
    }
  }

  const traced = <T>(name: string, args: object, send: () => Promise<T>): Promise<T> =>
    tracer.command(
      { operation: `rocketmq.${name}`, service, args, told: (reply) => (reply ? about(reply) : null) },
      send,
    );

  return {
    prepare: (key, body) => traced('prepare', { key }, () => prepare(broker(), producers, key, body)),
    commit: (half) => traced('commit', about(half), () => endTransaction(broker(), half as StoredMessage, 'commit')),
    rollback: (half) =>
      traced('rollback', about(half), () => endTransaction(broker(), half as StoredMessage, 'rollback')),
    nextCheck: () => traced('check', [], nextCheck),
    receive: () => traced('receive', [], receive),
    acknowledge: (message) =>
      traced('ack', about(message), () =>
        storeOffset(broker(), groups.consumers, topics.delivered, message.offset + 1),
      ),
    resume: () => traced('resume', [], resume),
  };
}

/** What a history tells of a message. */
function about({ key, checks }: Partial<RocketMqMessage>): object {
  return checks ? { key, checks } : { key };
}
