/** Tests the Redis connection that client code receives, and the connections created from it with `duplicate()`. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import type { FromClient } from '../../src/common/protocol/client-messages.ts';
import { Tracer } from '../../src/servers/instrumentation/tracer.ts';
import { Link } from '../../src/servers/network/link.ts';
import { connectRedis } from '../../src/servers/redis/connector.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';

/** Resolves when a connection has closed and reconnected. */
function reconnected(connection: Redis): Promise<void> {
  return new Promise((resolve) => connection.once('close', () => connection.once('ready', () => resolve())));
}

describe('a client’s connection to Redis', function () {
  this.timeout(20_000);
  const testRuntime = processesRuntime();
  let node: ServerNode;
  let link: Link;
  let tracer: Tracer;
  let redis: Redis;
  let duplicate: Redis | undefined;
  let sent: FromClient[] = [];
  /**
   * Unhandled rejections during the test. A lab would blame such a rejection on the client code, even if that code had
   * no way to catch it.
   */
  let uncaught: unknown[] = [];
  const onUnhandled = (error: unknown): void => void uncaught.push(error);

  /** Returns the traced commands and their parent operations. */
  const tracedCommands = (): [operation: string, parent: number | undefined][] =>
    sent.flatMap((message) =>
      message.type === 'event' && message.event.type === 'invoke'
        ? [[message.event.operation, message.event.parent]]
        : [],
    );

  before(async () => {
    node = await testRuntime.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  after(() => testRuntime.close());
  beforeEach(async () => {
    sent = [];
    uncaught = [];
    process.on('unhandledRejection', onUnhandled);
    link = await Link.open('A>redis', () => node.endpoint);
    tracer = new Tracer({ name: 'A', labs: import.meta.dirname, ordinal: 0 }, (message) => sent.push(message));
    const { password } = node.endpoint;
    const to = { kind: 'redis', host: '127.0.0.1', port: link.port, ...(password ? { password } : {}) } as const;
    redis = await connectRedis(to, tracer, 'redis');
  });
  afterEach(async () => {
    process.off('unhandledRejection', onUnhandled);
    duplicate?.disconnect();
    redis.disconnect();
    await link.close();
  });

  it('keeps a MULTI intact when one of its commands pauses at a crash point', async () => {
    tracer.points.arm(1, { side: 'before', operation: 'redis.set', nth: 1 });
    let replies: unknown;
    await tracer.operation({ op: 7, operation: 'act' }, async () => {
      const all = redis.multi().set('count', 1).incr('count').exec();
      await setImmediate();
      tracer.points.release(1);
      replies = (await all)?.map(([, reply]) => reply);
      return { type: 'ok' };
    });
    assert.deepEqual(replies, ['OK', 2]);
  });

  it('pauses after a MULTI has executed and returns its replies when resumed', async () => {
    tracer.points.arm(1, { side: 'after', operation: 'redis.exec', nth: 1 });
    const seen: unknown[] = [];
    await tracer.operation({ op: 7, operation: 'act' }, async () => {
      const all = redis.multi().set('count', 1).incr('count').exec();
      void all.then((replies) => seen.push(replies?.map(([, reply]) => reply)));
      seen.push(await redis.get('count'));
      seen.push(await redis.ping());
      tracer.points.release(1);
      await all;
      return { type: 'ok' };
    });
    assert.deepEqual(seen, ['2', 'PONG', ['OK', 2]]);
  });

  it('distinguishes an unsent command from a lost reply, and reconnects while the client retries in a tight loop', async () => {
    let refused = 0;
    await tracer.operation({ op: 7, operation: 'act' }, async () => {
      const waiting = redis.blpop('nothing', 0);
      link.sever();
      await assert.rejects(waiting);
      for (;;) {
        try {
          await redis.set('lock', 'A');
          return { type: 'ok' };
        } catch {
          refused += 1;
        }
      }
    });
    assert.ok(refused > 0 && refused < 100, `${refused} commands were rejected`);
    const ends = sent.flatMap((message) =>
      message.type === 'event' && 'op' in message.event && message.event.type !== 'invoke'
        ? [`${message.event.operation} ${message.event.type}`]
        : [],
    );
    assert.deepEqual([...new Set(ends)], ['redis.blpop info', 'redis.set fail', 'redis.set ok']);
  });

  it('reports one error to the caller if it breaks while a transaction is paused between commands', async () => {
    tracer.points.arm(1, { side: 'before', operation: 'redis.set', nth: 1 });
    const received: unknown[] = [];
    await tracer.operation({ op: 7, operation: 'act' }, async () => {
      const done = redis.multi().set('lock', 'A').get('lock').exec();
      const isPaused = (): boolean => sent.some(({ type }) => type === 'crash-point');
      while (!isPaused()) await setImmediate();
      const closed = new Promise<void>((resolve) => redis.once('close', resolve));
      link.sever();
      await closed;
      tracer.points.release(1);
      await done.catch((error) => received.push(error));
      await setImmediate();
      return { type: 'ok' };
    });
    assert.deepEqual([received.length, uncaught], [1, []]);
  });

  it('creates a duplicate that is usable immediately, and traces its commands but not its handshake', async () => {
    await tracer.operation({ op: 7, operation: 'act' }, async () => {
      duplicate = redis.duplicate();
      await duplicate.subscribe('wake');
      return { type: 'ok' };
    });
    assert.deepEqual(tracedCommands(), [['redis.subscribe', 7]]);
  });

  it('reports one error to the caller if a duplicate disconnects with a queued command', async () => {
    duplicate = redis.duplicate();
    duplicate.once('ready', () => link.sever());
    await assert.rejects(duplicate.get('lock'));
    await setImmediate();
    assert.deepEqual(uncaught, []);
  });

  it('causes no unhandled rejection if a duplicate disconnects again while resubscribing', async () => {
    const subscriber = redis.duplicate();
    duplicate = subscriber;
    await subscriber.subscribe('wake');
    link.sever();
    await new Promise<void>((resolve) => subscriber.once('ready', resolve));
    link.sever();
    await reconnected(subscriber);
    assert.deepEqual(uncaught, []);
  });

  it('delivers the messages that it publishes to a subscribed duplicate', async () => {
    duplicate = redis.duplicate();
    await duplicate.subscribe('wake');
    const received = once(duplicate, 'message');
    await redis.publish('wake', 'yours');
    assert.deepEqual(await received, ['wake', 'yours']);
  });

  it('routes a duplicate through the same link and restores its subscriptions after reconnecting', async () => {
    duplicate = redis.duplicate();
    await duplicate.subscribe('wake');
    const back = [reconnected(duplicate), reconnected(redis)];
    link.sever();
    await Promise.all(back);
    // ioredis resubscribes to 'wake' before it sends this command. When this call returns, both subscriptions are
    // active.
    await duplicate.subscribe('another');
    const received = once(duplicate, 'message');
    await redis.publish('wake', 'yours');
    assert.deepEqual(await received, ['wake', 'yours']);
  });
});
