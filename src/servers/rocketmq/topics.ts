/**
 * The topics of a lab's broker, a queue each, and the messages in them. Nothing is ever deleted there: a reset stores where each
 * topic has come to, and producers are of another group from then on.
 * Source: MessageDecoder.java and TransactionalMessageBridge.java of github.com/apache/rocketmq, 5.3.3
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Remoting } from './remoting.ts';

export const topics = {
  delivered: 'messages',
  half: 'RMQ_SYS_TRANS_HALF_TOPIC',
  givenUp: 'TRANS_CHECK_MAX_TIME_TOPIC',
} as const;
/** Who has an offset stored: the last reset, the lab's consumers, and the broker's own checks. */
export const groups = { reset: 'distributed-lab', consumers: 'consumers', checks: 'CID_RMQ_SYS_TRANS' } as const;

export interface StoredMessage {
  /** The producer's name for it, the same in each copy. */
  readonly id: string;
  readonly key: string;
  readonly body: string;
  readonly producers: string;
  /** How often the broker has checked it. */
  readonly checks: number;
  /** In its queue. */
  readonly offset: number;
  /** In the broker's log. */
  readonly place: number;
}

/** Bits of a message's flag that say that an address in it is one of IPv6. */
const longAddresses = [0x10, 0x20];

/** Messages as the broker stores them, one after the other. */
export function messagesIn(all: Buffer): StoredMessage[] {
  if (all.length === 0) return [];
  const flag = all.readInt32BE(36);
  let at = 84 + 12 * longAddresses.filter((bit) => flag & bit).length;
  const next = (lengthBytes: number): string => {
    const from = at + lengthBytes;
    at = from + all.readUIntBE(at, lengthBytes);
    return all.toString('utf8', from, at);
  };
  const [body, , listed] = [next(4), next(1), next(2)];
  const properties = Object.fromEntries(listed.split('\u0002').map((pair) => pair.split('\u0001')));
  const { UNIQ_KEY: id, KEYS: key = '', PGROUP: producers, TRANSACTION_CHECK_TIMES: checks = 0 } = properties;
  const [offset, place] = [Number(all.readBigInt64BE(20)), Number(all.readBigInt64BE(28))];
  return [{ id, key, body, producers, checks: Number(checks), offset, place }, ...messagesIn(all.subarray(at))];
}

/** The next messages from an offset on. @param wait so long for the first, ms */
export async function pull(broker: Remoting, topic: string, from: number, wait = 0): Promise<StoredMessage[]> {
  const [subscribed, suspended] = [4, 2];
  const { body } = await broker.ask('pull', {
    ...{ consumerGroup: groups.consumers, topic, queueId: 0, queueOffset: from, maxMsgNums: 32, commitOffset: 0 },
    ...{ sysFlag: subscribed | (wait > 0 ? suspended : 0), suspendTimeoutMillis: wait },
    ...{ subscription: '*', subVersion: 0, expressionType: 'TAG' },
  });
  return messagesIn(body);
}

export async function offsetOf(broker: Remoting, consumerGroup: string, topic: string): Promise<number> {
  const { extFields } = await broker.ask('readOffset', { consumerGroup, topic, queueId: 0 });
  return Number(extFields?.offset ?? 0);
}

export async function storeOffset(
  broker: Remoting,
  consumerGroup: string,
  topic: string,
  commitOffset: number,
): Promise<void> {
  await broker.ask('storeOffset', { consumerGroup, topic, queueId: 0, commitOffset });
}

/** The group of producers since the last reset. */
export async function producersOf(broker: Remoting): Promise<string> {
  return `producers-${await offsetOf(broker, groups.reset, topics.half)}`;
}

/** What a message's flag says of its transaction. */
const transaction = { prepared: 4, commit: 8, rollback: 12 } as const;

/** Sends a half message. */
export async function prepare(broker: Remoting, producers: string, key: string, body: string): Promise<StoredMessage> {
  const id = randomUUID();
  const properties = Object.entries({ KEYS: key, UNIQ_KEY: id, TRAN_MSG: true, PGROUP: producers });
  const i = properties.map(([name, value]) => `${name}\u0001${value}\u0002`).join('');
  // A letter for each field: SendMessageRequestHeaderV2.java.
  const fields = {
    a: producers,
    b: topics.delivered,
    c: 'TBW102',
    d: 1,
    e: 0,
    f: transaction.prepared,
    g: Date.now(),
    h: 0,
    i,
  };
  const { queueOffset, msgId = '' } = (await broker.ask('send', fields, body)).extFields ?? {};
  return {
    id,
    key,
    body,
    producers,
    checks: 0,
    offset: Number(queueOffset),
    place: Number.parseInt(msgId.slice(-16), 16),
  };
}

/** Tells the broker what becomes of one copy of a half message. */
export async function endTransaction(
  broker: Remoting,
  half: StoredMessage,
  outcome: 'commit' | 'rollback',
): Promise<void> {
  await broker.ask('end', {
    ...{
      topic: topics.delivered,
      producerGroup: half.producers,
      msgId: half.id,
      commitOrRollback: transaction[outcome],
    },
    ...{ tranStateTableOffset: half.offset, commitLogOffset: half.place, fromTransactionCheck: half.checks > 0 },
  });
}

/** What the broker says of itself. */
export async function brokerStats(broker: Remoting): Promise<Readonly<Record<string, string>>> {
  return JSON.parse((await broker.ask('figures', {})).body.toString()).table;
}

/** So often the broker puts what is new in its log into the queues, ms. */
export const dispatchEvery = 5;

/** Resolves when all that is in the broker's log can be pulled, with where the log ends. */
export async function dispatched(broker: Remoting): Promise<number> {
  for (;;) {
    const { dispatchBehindBytes, commitLogMaxOffset } = await brokerStats(broker);
    if (!(Number(dispatchBehindBytes) > 0)) return Number(commitLogMaxOffset);
    await delay(dispatchEvery);
  }
}

/** Where the next message of a topic will be. */
export async function lastOffsetOf(broker: Remoting, topic: string): Promise<number> {
  return Number((await broker.ask('lastOffset', { topic, queueId: 0 })).extFields?.offset);
}
