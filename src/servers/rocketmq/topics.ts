/**
 * Topics and messages on a lab's broker. Each topic has one queue. Messages are never deleted. Instead, a reset records
 * each topic's end offset, and producers use a new producer group after the reset.
 * Source: MessageDecoder.java and TransactionalMessageBridge.java in github.com/apache/rocketmq, 5.3.3
 */
import { randomUUID } from 'node:crypto';
import { until } from '../../common/platform/timeouts.ts';
import type { Remoting } from './remoting.ts';

export const topics = {
  delivered: 'messages',
  half: 'RMQ_SYS_TRANS_HALF_TOPIC',
  givenUp: 'TRANS_CHECK_MAX_TIME_TOPIC',
} as const;
/**
 * Consumer group names. The `reset` group stores each topic's end offset as of the last reset. The `consumers` group is
 * used by the lab's consumers. The broker uses the `checks` group for transaction status checks.
 */
export const groups = { reset: 'distributed-lab', consumers: 'consumers', checks: 'CID_RMQ_SYS_TRANS' } as const;

export interface StoredMessage {
  /** The producer-assigned message ID, which is the same in every copy. */
  readonly id: string;
  readonly key: string;
  readonly body: string;
  readonly producers: string;
  /** Number of transaction status checks for this message. */
  readonly checks: number;
  /** Offset in the message's queue. */
  readonly offset: number;
  /** Offset in the broker's commit log. */
  readonly place: number;
}

/** Flag bits that mark a message's host addresses as IPv6. */
const longAddresses = [0x10, 0x20];

/** Decodes consecutive messages in the broker's storage format. */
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

/**
 * Pulls a batch of messages, starting at an offset.
 * @param wait Milliseconds to wait for the first message.
 */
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

/** Returns the name of the producer group in use since the last reset. */
export async function producersOf(broker: Remoting): Promise<string> {
  return `producers-${await offsetOf(broker, groups.reset, topics.half)}`;
}

/** Transaction states as encoded in a message's flags. */
const transaction = { prepared: 4, commit: 8, rollback: 12 } as const;

/** Sends a half message. */
export async function prepare(broker: Remoting, producers: string, key: string, body: string): Promise<StoredMessage> {
  const id = randomUUID();
  const properties = Object.entries({ KEYS: key, UNIQ_KEY: id, TRAN_MSG: true, PGROUP: producers });
  const i = properties.map(([name, value]) => `${name}\u0001${value}\u0002`).join('');
  // The single-letter field names are defined in SendMessageRequestHeaderV2.java.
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

/** Commits or rolls back one copy of a half message. */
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

/** Returns the broker's runtime statistics. */
export async function brokerStats(broker: Remoting): Promise<Readonly<Record<string, string>>> {
  return JSON.parse((await broker.ask('figures', {})).body.toString()).table;
}

/** Milliseconds between dispatches of new commit log entries to the queues. */
export const dispatchEvery = 5;

/** Waits until every message in the commit log can be pulled, and returns the log's end offset. */
export async function dispatched(broker: Remoting): Promise<number> {
  const finalOffset = async (): Promise<string | false> => {
    const { dispatchBehindBytes, commitLogMaxOffset } = await brokerStats(broker);
    return !(Number(dispatchBehindBytes) > 0) && String(commitLogMaxOffset);
  };
  return Number(await until(finalOffset, { pause: dispatchEvery }));
}

/** Returns the offset that the topic's next message will have. */
export async function lastOffsetOf(broker: Remoting, topic: string): Promise<number> {
  return Number((await broker.ask('lastOffset', { topic, queueId: 0 })).extFields?.offset);
}
