/** The connection to Redis that a client's code is handed, and the second one that it makes of it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { Tracer } from '../../src/instrumentation/tracer.ts';
import { Link } from '../../src/network/link.ts';
import type { FromClient } from '../../src/protocol/client-messages.ts';
import type { ServerNode } from '../../src/runtimes/runtime.ts';
import { connectRedis } from '../../src/servers/redis/connector.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';

/** Resolves when a connection has broken and is there again. */
function comeback(connection: Redis): Promise<void> {
  return new Promise((resolve) => connection.once('close', () => connection.once('ready', () => resolve())));
}

describe('a client’s connection to Redis', function () {
  this.timeout(20_000);
  const place = processesRuntime();
  let node: ServerNode;
  let link: Link;
  let tracer: Tracer;
  let redis: Redis;
  let twin: Redis | undefined;
  let sent: FromClient[] = [];
  /** A rejection that nobody could have caught would be told of the code as its own. */
  let uncaught: unknown[] = [];
  const hear = (error: unknown): void => void uncaught.push(error);

  /** The commands that were told of, with what they were commands of. */
  const told = (): [operation: string, parent: number | undefined][] =>
    sent.flatMap((message) =>
      message.type === 'event' && message.event.type === 'invoke'
        ? [[message.event.operation, message.event.parent]]
        : [],
    );

  before(async () => {
    node = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  after(() => place.close());
  beforeEach(async () => {
    sent = [];
    uncaught = [];
    process.on('unhandledRejection', hear);
    link = await Link.open('A>redis', () => node.endpoint);
    tracer = new Tracer({ name: 'A', labs: import.meta.dirname, ordinal: 0 }, (message) => sent.push(message));
    const { password } = node.endpoint;
    const to = { kind: 'redis', host: '127.0.0.1', port: link.port, ...(password ? { password } : {}) } as const;
    redis = await connectRedis(to, tracer, 'redis');
  });
  afterEach(async () => {
    process.off('unhandledRejection', hear);
    twin?.disconnect();
    redis.disconnect();
    await link.close();
  });

  it('keeps a MULTI whole where one of its commands has to stand', async () => {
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

  it('stands after a MULTI, which is carried out by then, and hands over its replies when it is let go', async () => {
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

  it('tells a command that was never sent from one whose reply was lost, and comes back under a client that asks without a pause', async () => {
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
    assert.ok(refused > 0 && refused < 100, `${refused} were refused`);
    const ends = sent.flatMap((message) =>
      message.type === 'event' && 'op' in message.event && message.event.type !== 'invoke'
        ? [`${message.event.operation} ${message.event.type}`]
        : [],
    );
    assert.deepEqual([...new Set(ends)], ['redis.blpop info', 'redis.set fail', 'redis.set ok']);
  });

  it('breaks in a transaction that stands still between two commands, and who asked for it hears of that once', async () => {
    tracer.points.arm(1, { side: 'before', operation: 'redis.set', nth: 1 });
    const heard: unknown[] = [];
    await tracer.operation({ op: 7, operation: 'act' }, async () => {
      const done = redis.multi().set('lock', 'A').get('lock').exec();
      const stood = (): boolean => sent.some(({ type }) => type === 'crash-point');
      while (!stood()) await setImmediate();
      const closed = new Promise<void>((resolve) => redis.once('close', resolve));
      link.sever();
      await closed;
      tracer.points.release(1);
      await done.catch((error) => heard.push(error));
      await setImmediate();
      return { type: 'ok' };
    });
    assert.deepEqual([heard.length, uncaught], [1, []]);
  });

  it('has a second one, which can be asked at once, and each of its commands is told of, but not its greetings', async () => {
    await tracer.operation({ op: 7, operation: 'act' }, async () => {
      twin = redis.duplicate();
      await twin.subscribe('wake');
      return { type: 'ok' };
    });
    assert.deepEqual(told(), [['redis.subscribe', 7]]);
  });

  it('has a second one, which breaks under a command that has waited for it, and who asked hears of that once', async () => {
    twin = redis.duplicate();
    twin.once('ready', () => link.sever());
    await assert.rejects(twin.get('lock'));
    await setImmediate();
    assert.deepEqual(uncaught, []);
  });

  it('has a second one, which breaks again while it subscribes anew by itself, and nobody is blamed', async () => {
    const subscriber = redis.duplicate();
    twin = subscriber;
    await subscriber.subscribe('wake');
    link.sever();
    await new Promise<void>((resolve) => subscriber.once('ready', resolve));
    link.sever();
    await comeback(subscriber);
    assert.deepEqual(uncaught, []);
  });

  it('has a second one, which hears what is published while the first one sends', async () => {
    twin = redis.duplicate();
    await twin.subscribe('wake');
    const heard = once(twin, 'message');
    await redis.publish('wake', 'yours');
    assert.deepEqual(await heard, ['wake', 'yours']);
  });

  it('has a second one, which goes through the same link, and comes back with its subscriptions', async () => {
    twin = redis.duplicate();
    await twin.subscribe('wake');
    const back = [comeback(twin), comeback(redis)];
    link.sever();
    await Promise.all(back);
    // What it sends comes after its subscriptions.
    await twin.subscribe('another');
    const heard = once(twin, 'message');
    await redis.publish('wake', 'yours');
    assert.deepEqual(await heard, ['wake', 'yours']);
  });
});
