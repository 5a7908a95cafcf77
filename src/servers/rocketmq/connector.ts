/** The RocketMQ client passed to the code under test. Every call is traced and is never retried. */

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
  let checks: StoredMessage[] = [];
  /** IDs of the messages for which the broker has acknowledged a response to a status check. */
  const answered = new Set<string>();
  let checked = Promise.withResolvers<undefined>();
  let connection: Remoting | undefined;

  /** Returns the connection, reconnecting if it has broken. */
  function broker(): Remoting {
    if (connection?.isOpen) return connection;
    connection = new Remoting(link, ({ code, body }) => {
      if (code !== requests.check) return;
      for (const copy of messagesIn(body)) {
        if (answered.has(copy.id)) discard(copy);
        else checks.push(copy);
      }
      checked.resolve(undefined);
      checked = Promise.withResolvers();
    });
    return connection;
  }

  const producers = await producersOf(broker());

  /**
   * Removes a redundant copy of a half message without delivering it. The broker makes a new copy whenever a response
   * takes longer than the lab's shortened check interval, so a slow producer could otherwise never stop the checks.
   */
  function discard(copy: StoredMessage): void {
    endTransaction(broker(), copy, 'rollback').catch(() => {
      // The broker repeats the check.
    });
  }

  async function end(half: StoredMessage, outcome: 'commit' | 'rollback'): Promise<void> {
    await endTransaction(broker(), half, outcome);
    if (!half.checks) return;
    answered.add(half.id);
    checks = checks.filter(({ id }) => id !== half.id);
  }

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
    commit: (half) => traced('commit', summarize(half), () => end(half as StoredMessage, 'commit')),
    rollback: (half) => traced('rollback', summarize(half), () => end(half as StoredMessage, 'rollback')),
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
