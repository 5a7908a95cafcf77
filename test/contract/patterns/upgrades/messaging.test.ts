/**
 * Tests that the current messaging patterns work with tables, streams and consumer groups created by earlier releases.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Cluster, type Redis } from 'ioredis';
import * as notification from '../../../../src/patterns/best-effort-notification.ts';
import * as queue from '../../../../src/patterns/keyed-queue.ts';
import * as outbox from '../../../../src/patterns/local-message-table.ts';
import * as inbox from '../../../../src/patterns/message-inbox.ts';
import { migrateRedisKeys } from '../../../../src/patterns/redis-migration.ts';
import * as reliable from '../../../../src/patterns/reliable-message.ts';
import * as consumer from '../../../../src/patterns/stream-consumer.ts';
import { releasedPattern, releases } from '../../../support/patterns/released-patterns.ts';
import { RedisCluster } from '../../support/redis-cluster.ts';
import { apply, MessagingFixture, messageNamed, numbered, payloadsIn } from '../conditions/support/messaging.ts';
import { until } from '../conditions/support/until.ts';

/** Earlier releases call the timeout `patience`. */
const immediately = { name: 'A', first: 0, interval: 0, timeout: 60_000, patience: 60_000 } as const;
const unknown: reliable.StatusCheck = async () => 'unknown';

async function keysOf(redis: Redis | Cluster): Promise<string[]> {
  const nodes = redis instanceof Cluster ? redis.nodes('master') : [redis];
  return (await Promise.all(nodes.map((node) => node.keys('*')))).flat().sort();
}

describe('upgrades of the messaging patterns', () => {
  const fixture = new MessagingFixture('');
  const cluster = new RedisCluster();
  let clusterClient: Cluster;

  before(async () => {
    await cluster.start();
    clusterClient = await cluster.client();
  });
  beforeEach(() => cluster.clear());
  after(async () => {
    clusterClient?.disconnect();
    await cluster.close();
  });

  /** Asserts that an earlier release's schema matches the current schema, and then creates the tables. */
  async function createTables(released: string, current: string): Promise<void> {
    const statements = (sql: string): string => sql.replace(/--.*/g, '').replace(/\s+/g, ' ');
    assert.equal(statements(current), statements(released));
    await fixture.openPool().query(released);
  }

  const servers: Readonly<Record<string, () => Redis | Cluster>> = {
    Redis: () => fixture.redis,
    'Redis Cluster': () => clusterClient,
  };

  for (const release of releases) {
    for (const [server, connection] of Object.entries(servers)) {
      describe(`from ${release} on ${server}`, () => {
        it('continues a keyed queue with the same partitions and numbers', async () => {
          const old = await releasedPattern<typeof queue>(release, 'keyed-queue');
          const redis = connection();
          await createTables(old.queueTables, queue.queueTables);
          const options = { stream: '{queue}', partitions: 4, name: 'A' };
          const sendAndWork = async (pattern: typeof queue, ...names: string[]): Promise<void> => {
            for (const name of names) await pattern.send(redis, messageNamed(name), options);
            const worker = new pattern.KeyedQueueWorker(redis, fixture.database, apply, options);
            await worker.open();
            await worker.turn(1);
          };
          await sendAndWork(old, 'a/1', 'a/3', 'b/1');
          await sendAndWork(queue, 'a/1', 'a/2', 'b/2');
          assert.deepEqual(await fixture.effects('a'), numbered('a', 1, 3));
          assert.deepEqual(await fixture.effects('b'), numbered('b', 1, 2));
          assert.deepEqual(await keysOf(redis), ['{queue}:0', '{queue}:1']);
        });

        it('waits for the claim of a running relay, then continues its outbox', async () => {
          const old = await releasedPattern<typeof outbox>(release, 'local-message-table');
          const redis = connection();
          const { database } = fixture;
          await createTables(old.outboxTables, outbox.outboxTables);
          const untilSent = (count: number): Promise<unknown> =>
            until(
              'the rows are marked',
              async () => (await fixture.column('SELECT id FROM outbox WHERE sent_at IS NOT NULL')).length === count,
            );
          const channels: string[] = [];
          const listen: outbox.Listen = async (channel) => {
            channels.push(channel);
            return () => {};
          };
          const options = { stream: 'messages', listen };
          await old.enqueue(database, 'a', 'a/1');
          const stopOld = fixture.start((signal) =>
            old.relay(database, redis, { ...options, silence: 600_000, look: 600_000, signal }),
          );
          await untilSent(1);
          await old.enqueue(database, 'a', 'a/2');
          assert.equal(await outbox.enqueue(database, 'a', 'a/3'), 3);
          const firstPass = fixture.gate();
          const watched: outbox.Database = { session: (use) => database.session(use).finally(firstPass.resolve) };
          fixture.start((signal) =>
            outbox.relay(watched, redis, { ...options, idleTimeout: 600_000, pollInterval: 10, signal }),
          );
          await firstPass.promise;
          assert.deepEqual(await payloadsIn(redis, 'messages'), ['a/1']);
          await stopOld();
          await untilSent(3);
          assert.deepEqual(
            (await redis.xrange('messages', '-', '+')).map(([, fields]) => fields),
            ['1', '2', '3'].map((number) => ['key', 'a', 'number', number, 'payload', `a/${number}`]),
          );
          assert.deepEqual(channels, ['outbox', 'outbox']);
        });

        it("honors an inbox's handled, pending and parked messages", async () => {
          const current = { ...inbox, ...consumer };
          const old = {
            ...(await releasedPattern<typeof inbox>(release, 'message-inbox')),
            ...(await releasedPattern<typeof consumer>(release, 'stream-consumer')),
          };
          const redis = connection();
          await createTables(old.inboxTables, inbox.inboxTables);
          const handle: inbox.Handle = (session, message) =>
            message.payload === 'b/1' ? Promise.reject(new Error('Bad message.')) : apply(session, message);
          const consume = async (pattern: typeof current, name: string, ...names: string[]): Promise<void> => {
            for (const { key, number, payload } of names.map(messageNamed)) {
              await redis.xadd('messages', '*', 'key', key, 'number', number, 'payload', payload);
            }
            const { take } = new pattern.Inbox(fixture.database, handle, { tries: 1 });
            const one = new pattern.StreamConsumer(redis, take, { stream: 'messages', group: 'stock', name, idle: 0 });
            await one.open();
            for (let i = 0; i < 2; i += 1) await one.turn(0);
          };
          await consume(old, 'old', 'a/1', 'a/3', 'b/1');
          await consume(current, 'new', 'a/1', 'a/2', 'b/2');
          assert.deepEqual(await fixture.effects(), numbered('a', 1, 3));
          assert.deepEqual(await inbox.resumeParked(fixture.database, 'b', apply), [1, 2]);
          assert.equal((await redis.xpending('messages', 'stock'))[0], 0);
        });

        for (const topic of ['orders', '{shop}:orders', 'shop:{7}:orders']) {
          it(`checks, parks and decides the half messages of '${topic}'`, async () => {
            const old = await releasedPattern<typeof reliable>(release, 'reliable-message');
            const redis = connection();
            await createTables(old.transactionTable, reliable.transactionTable);
            const before = new old.TransactionBroker(redis, topic);
            const lost = async (): Promise<boolean> => false;
            const unconfirmed = { prepare: before.prepare.bind(before), commit: lost, rollback: lost };
            await old.sendInTransaction(fixture.database, unconfirmed, 'committed', async () => {});
            await before.prepare('abandoned', 'abandoned');
            await before.prepare('slow', 'slow');

            const { messages } = await migrateRedisKeys(redis, [topic]);
            assert.equal(messages, release === '70e1d91' && topic !== 'orders' ? 3 : 0);
            const broker = new reliable.TransactionBroker(redis, topic);
            await broker.open();
            const ask: reliable.StatusCheck = (id) =>
              id === 'slow' ? unknown(id) : reliable.checkTransaction(fixture.database, id);
            await broker.check(ask, { ...immediately, checks: 1 });
            const [slow = ''] = Object.keys(await broker.parked());
            assert.deepEqual(await broker.parked(), { [slow]: 'slow' });
            assert.deepEqual([await broker.commit(slow), await broker.commit(slow)], [true, false]);
            assert.deepEqual(await payloadsIn(redis, topic), ['committed', 'slow']);
            for (const key of await keysOf(redis)) if (key !== topic) assert.equal(await redis.xlen(key), 0, key);
          });
        }
      });
    }

    it(`keeps the parked and the pending messages from ${release}`, async () => {
      const old = await releasedPattern<typeof reliable>(release, 'reliable-message');
      const before = new old.TransactionBroker(fixture.redis, '{shop}:orders');
      await before.open();
      for (const id of ['parked', 'checked once']) {
        await before.prepare(id, id);
        await before.check(unknown, { ...immediately, checks: 2 });
      }
      await migrateRedisKeys(fixture.redis, ['{shop}:orders']);
      const broker = new reliable.TransactionBroker(fixture.redis, '{shop}:orders');
      assert.deepEqual(Object.values(await broker.parked()), ['parked']);
      await broker.open();
      await broker.check(unknown, { ...immediately, checks: 1 });
      for (const half of Object.keys(await broker.parked())) await broker.commit(half);
      assert.deepEqual((await payloadsIn(fixture.redis, '{shop}:orders')).sort(), ['checked once', 'parked']);
    });

    it(`recognizes a running transaction started by ${release}`, async () => {
      const old = await releasedPattern<typeof reliable>(release, 'reliable-message');
      await createTables(old.transactionTable, reliable.transactionTable);
      const check = (): Promise<string> => reliable.checkTransaction(fixture.database, 'id');
      const broker = new old.TransactionBroker(fixture.redis, 'orders');
      assert.equal(await old.sendInTransaction(fixture.database, broker, 'order', check, 'id'), 'unknown');
      assert.equal(await check(), 'committed');
    });

    it(`keeps retrying notifications created by ${release}`, async () => {
      const old = await releasedPattern<typeof notification>(release, 'best-effort-notification');
      const { database } = fixture;
      await createTables(old.notificationSchema, notification.notificationSchema);
      await createTables(old.receivedSchema, notification.receivedSchema);
      const deliver = (pattern: typeof notification, status: number): Promise<unknown> =>
        pattern.sendDue(database, {
          send: (notice) =>
            pattern.receive(database, notice, (session) => apply(session, { payload: 'paid' })).then(() => status),
          limit: 60_000,
        });
      await old.notify(database, { key: 'a', version: 1, body: 'paid' });
      await deliver(old, 500);
      await database.query('UPDATE notification SET next_try = now()');
      await deliver(notification, 200);
      assert.deepEqual((await database.query('SELECT state, tries FROM notification')).rows, [
        { state: 'acknowledged', tries: 2 },
      ]);
      assert.deepEqual(await fixture.effects(), ['paid']);
    });
  }

  it('refuses a topic until its first half messages are migrated', async () => {
    const { redis } = fixture;
    const topic = '{shop}:orders';
    const broker = new reliable.TransactionBroker(redis, topic);
    await broker.open();
    await broker.prepare('new', 'new');
    const old = await releasedPattern<typeof reliable>('70e1d91', 'reliable-message');
    const half = await new old.TransactionBroker(redis, topic).prepare('old', 'old');
    await migrateRedisKeys(redis, ['{another}:topic']);
    for (const call of [
      () => broker.run(unknown, { ...immediately, signal: AbortSignal.timeout(30_000) }),
      () => broker.prepare('later', 'later'),
      () => broker.commit(half),
      () => broker.parked(),
    ]) {
      await assert.rejects(call, /has half messages.*migrateRedisKeys/);
    }
    await migrateRedisKeys(redis, [topic]);
    await broker.check(async () => 'committed', immediately);
    assert.deepEqual((await payloadsIn(redis, topic)).sort(), ['new', 'old']);
  });

  it('loses no half message when the migration is interrupted after any command', async () => {
    const { redis } = fixture;
    const old = await releasedPattern<typeof reliable>('70e1d91', 'reliable-message');
    for (let last = 1; last <= 6; last += 1) {
      const topic = `{shop}:${last}`;
      for (const id of ['a', 'b']) await new old.TransactionBroker(redis, topic).prepare(id, id);
      const interrupted = fixture.openRedis();
      let sent = 0;
      interrupted.eval = async (...args) => {
        const reply = await redis.eval(...args);
        if (++sent === last) throw new Error('The response was lost.');
        return reply;
      };
      await assert.rejects(migrateRedisKeys(interrupted, [topic]), /was lost/);
      await migrateRedisKeys(redis, [topic]);
      const broker = new reliable.TransactionBroker(redis, topic);
      await broker.open();
      await broker.check(async () => 'committed', immediately);
      assert.deepEqual(new Set(await payloadsIn(redis, topic)), new Set(['a', 'b']));
    }
  });

  it('works for a Redis user whose ACL excludes the first keys', async () => {
    const password = randomUUID();
    await fixture.redis.acl('SETUSER', 'shop', 'on', `>${password}`, '~{shop}:*', '+@all');
    const broker = new reliable.TransactionBroker(fixture.openRedis({ username: 'shop', password }), '{shop}:orders');
    await broker.open();
    const half = await broker.prepare('id', 'order');
    await broker.check(unknown, { ...immediately, checks: 1 });
    assert.deepEqual(await broker.parked(), { [half]: 'id' });
    assert.deepEqual([await broker.commit(half), await broker.commit(half)], [true, false]);
  });

  for (const [topic, prefix] of Object.entries({ orders: '{orders}', '{shop}:orders': '{shop}:orders' })) {
    it(`pins the keys, group and fields of topic '${topic}'`, async () => {
      const { redis } = fixture;
      const broker = new reliable.TransactionBroker(redis, topic);
      await broker.open();
      const half = await broker.prepare('id', 'order');
      await broker.check(unknown, { ...immediately, checks: 1 });
      assert.deepEqual(await keysOf(redis), [`${prefix}:half`, `${prefix}:parked`]);
      assert.deepEqual(await redis.xrange(`${prefix}:half`, '-', '+'), [
        [half, ['key', 'id', 'number', '1', 'payload', 'order']],
      ]);
      assert.equal((await redis.xpending(`${prefix}:half`, 'checks'))[0], 0);
    });
  }
});
