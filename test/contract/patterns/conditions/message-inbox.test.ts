import assert from 'node:assert/strict';
import { createClient } from 'redis';
import {
  type Delivery,
  type Handle,
  Inbox,
  inboxTables,
  resumeParked,
} from '../../../../src/patterns/message-inbox.ts';
import { type ConsumerOptions, StreamConsumer, type Take } from '../../../../src/patterns/stream-consumer.ts';
import { commitOutcomes } from './support/lost-commit.ts';
import { apply, MessagingFixture, messageNamed, numbered } from './support/messaging.ts';
import { thrownValues } from './support/thrown-values.ts';
import { until } from './support/until.ts';

const defaults = { stream: 'messages', group: 'stock', name: 'A', retry: 5, idle: 600_000 } as const;
const delivery = (name: string, tried: Delivery['tried']): Delivery[] => [{ message: messageNamed(name), tried }];

describe('inbox and stream consumer under production conditions', () => {
  const fixture = new MessagingFixture(inboxTables);
  const publish = (...names: string[]): Promise<void> => fixture.publish('messages', ...names);
  const troubled = (): Promise<string[]> => fixture.column('SELECT payload FROM inbox_trouble');
  const parked = (): Promise<string[]> => fixture.column('SELECT payload FROM inbox_trouble WHERE parked');
  const pending = async (): Promise<unknown> => (await fixture.redis.xpending('messages', 'stock'))[0];
  const untilAcknowledged = (): Promise<unknown> => until('nothing is pending', async () => (await pending()) === 0);

  function start(take: Take, options: Partial<ConsumerOptions> = {}): () => Promise<void> {
    const consumer = new StreamConsumer(fixture.openRedis(), take, { ...defaults, ...options });
    return fixture.start((signal) => consumer.run(signal));
  }

  for (const outcome of commitOutcomes) {
    it(`applies a message once when the connection breaks during a COMMIT that ends in ${outcome}`, async () => {
      const { lost, database } = await fixture.losingCommit('effect');
      const { take } = new Inbox(database, apply, { tries: 1 });
      const first = take(delivery('a/1', 'never'));
      await lost.sever();
      assert.deepEqual(await first, ['failed']);
      const retry = take(delivery('a/1', 'perhaps'));
      await lost.untilBlockedOr(retry);
      await lost.finish(outcome);
      assert.deepEqual(await retry, ['done']);
      assert.deepEqual(await fixture.effects(), ['a/1']);
      assert.deepEqual(await troubled(), []);
    });
  }

  it('does not park a slow message that other consumers keep taking over', async () => {
    const [entered, release] = [fixture.gate(), fixture.gate()];
    const handle: Handle = async (session, message) => {
      entered.resolve();
      await release.promise;
      await apply(session, message);
    };
    const { take } = new Inbox(fixture.database, handle, { tries: 2 });
    await publish('a/1');
    start(take);
    await entered.promise;
    for (const name of ['B', 'C']) start(take, { name, idle: 0 });
    await until(
      'both consumers have taken the message over',
      async () => (await fixture.column<number>('SELECT tries FROM inbox_trouble'))[0] === 3,
    );
    release.resolve();
    await fixture.untilApplied('a/1');
    assert.deepEqual(await parked(), []);
    await publish('a/2');
    await fixture.untilApplied('a/2');
    await until('the attempt counts are deleted', async () => (await troubled()).length === 0);
    assert.deepEqual(await fixture.effects(), ['a/1', 'a/2']);
  });

  it('parks a message after any thrown value, except for transient codes', async () => {
    for (const { name, fail } of thrownValues) {
      const failed = (error: unknown): never => {
        throw error;
      };
      const { take } = new Inbox(fixture.database, fail, { tries: 2, failed });
      const transient = /ECONNRESET|40001/.test(name);
      assert.deepEqual(await take(delivery(`${name}/1`, 'never')), ['failed'], name);
      assert.deepEqual(await take(delivery(`${name}/1`, 'here')), [transient ? 'failed' : 'done'], name);
      assert.deepEqual(await resumeParked(fixture.database, name, apply), transient ? [] : [1], name);
      assert.deepEqual(await fixture.effects(name), transient ? [] : [`${name}/1`]);
    }
  });

  const badQueries: Readonly<Record<string, (...args: Parameters<Handle>) => Promise<unknown>>> = {
    'a statement timeout': (session) => session.query('SET LOCAL statement_timeout = 100; SELECT pg_sleep(60)'),
    'a missing parameter': (session) => session.query('SELECT $1::int, $2::int', [1]),
    'a parameter that pg cannot serialize': (session) => session.query('SELECT $1::json', [{ amount: 1n }]),
    'an error that the handler catches': (session) => session.query('SELECT 1 / 0').catch(() => {}),
  };
  for (const [name, query] of Object.entries(badQueries)) {
    it(`parks a message after ${name}`, async () => {
      const { take } = new Inbox(fixture.database, async (...args) => void (await query(...args)), { tries: 1 });
      assert.deepEqual(await take(delivery('a/1', 'never')), ['done']);
      assert.deepEqual(await parked(), ['a/1']);
    });
  }

  for (const cause of ['a transient error', 'a missing message', 'a stuck handler']) {
    it(`serves other keys while ${cause} blocks a backlog, and applies the backlog afterward`, async () => {
      const release = fixture.gate();
      let blocked = true;
      const handle: Handle = async (session, message) => {
        if (blocked && message.key === 'a') {
          if (cause === 'a transient error') throw Object.assign(new Error('Unavailable.'), { code: 'ECONNREFUSED' });
          await release.promise;
        }
        await apply(session, message);
      };
      await publish(...numbered('a', cause === 'a missing message' ? 2 : 1, 35), 'b/1');
      start(new Inbox(fixture.database, handle).take, { maxBuffered: 10 });
      try {
        await fixture.untilApplied('b/1');
        assert.deepEqual(await fixture.effects(), ['b/1']);
      } finally {
        blocked = false;
        release.resolve();
      }
      if (cause === 'a missing message') await publish('a/1');
      await untilAcknowledged();
      assert.deepEqual(await fixture.effects('a'), numbered('a', 1, 35));
      assert.deepEqual(await troubled(), []);
    });
  }

  it('acknowledges other keys, and only those, when `take` throws any value', async () => {
    await publish(...thrownValues.map(({ name }) => `${name}/1`), 'good/1');
    const take: Take = (deliveries) => {
      const bad = thrownValues.find(({ name }) => deliveries.some(({ message }) => message.key === name));
      return bad ? bad.fail() : Promise.resolve(deliveries.map(() => 'done'));
    };
    const errors: unknown[] = [];
    const consumer = new StreamConsumer(fixture.redis, take, { ...defaults, failed: (error) => errors.push(error) });
    await consumer.open();
    await consumer.turn(1).catch((error: unknown) => errors.push(error));
    assert.equal(await pending(), thrownValues.length);
    for (const { name, value } of thrownValues) assert.ok(errors.includes(value), name);
  });

  it('applies each message once and parks nothing after an abort at any point', async () => {
    await fixture.abortEverywhere(
      async (point, database, key) => {
        await publish(...numbered(key, 1, 2));
        const { take } = new Inbox(database, apply, { tries: 1 });
        const consumer = new StreamConsumer(point.client(fixture.redis), take, defaults);
        await consumer.open();
        await consumer.turn(0, point.signal);
      },
      async (key) => {
        const consumer = new StreamConsumer(fixture.redis, new Inbox(fixture.database, apply).take, defaults);
        await consumer.open();
        await consumer.turn(0);
        assert.deepEqual(await fixture.effects(key), numbered(key, 1, 2));
        assert.deepEqual(await troubled(), []);
        assert.equal(await pending(), 0);
      },
    );
  });

  it('stops during a `take` that never returns, and leaves the message pending', async () => {
    const entered = fixture.gate();
    await publish('a/1');
    const stop = start(() => {
      entered.resolve();
      return fixture.gate().promise.then(() => []);
    });
    await entered.promise;
    await stop();
    assert.equal(await pending(), 1);
  });

  it('deduplicates, parks and resumes behind PgBouncer', async () => {
    const database = await fixture.behindPgBouncer(3);
    const handle: Handle = (session, message) =>
      message.key === 'bad' ? Promise.reject(null) : apply(session, message);
    await publish('a/2', 'bad/1', 'a/1', 'a/1', 'bad/2');
    start(new Inbox(database, handle, { tries: 2 }).take);
    await fixture.untilApplied('a/2');
    await untilAcknowledged();
    assert.deepEqual(await resumeParked(database, 'bad', apply), [1, 2]);
    assert.deepEqual(await fixture.effects(), ['a/1', 'a/2', 'bad/1', 'bad/2']);
  });

  it('rejects `turn` with the error that `take` threw', async () => {
    await publish('a/1');
    const consumer = new StreamConsumer(fixture.redis, () => Promise.reject(new Error('Out of stock.')), defaults);
    await consumer.open();
    await assert.rejects(consumer.turn(1), /Out of stock/);
    assert.equal(await pending(), 1);
  });

  it('warns if an asynchronous error callback rejects', async () => {
    const failed = (): Promise<void> => Promise.reject(new Error('The logger is down.'));
    const { take } = new Inbox(fixture.database, () => Promise.reject(null), { failed });
    assert.deepEqual(await take(delivery('a/1', 'never')), ['failed']);
    assert.match(fixture.warnings.join(), /The logger is down/);
  });

  it('parks and resumes messages with NUL bytes unchanged', async () => {
    const { take } = new Inbox(fixture.database, () => Promise.reject(null), { tries: 1 });
    for (const key of ['a', 'a\0']) {
      const messages = ['\0', '\\0\0"', '\x01json:"x"'].map((payload, i) => ({ key, number: i + 1, payload }));
      for (const message of messages) assert.deepEqual(await take([{ message, tried: 'perhaps' }]), ['done']);
      const resumed: unknown[] = [];
      await resumeParked(fixture.database, key, async (_, message) => void resumed.push(message));
      assert.deepEqual(resumed, messages);
    }
    assert.deepEqual(await troubled(), []);
  });

  it('does not blame the next message of a batch for an SQL error that a handler caught', async () => {
    const handle: Handle = async (session, message) => {
      await (message.key === 'bad' ? session.query('SELECT 1 / 0').catch(() => {}) : apply(session, message));
    };
    const { take } = new Inbox(fixture.database, handle, { tries: 1 });
    await take([...delivery('bad/1', 'never'), ...delivery('good/1', 'never')]);
    assert.deepEqual(await parked(), ['bad/1']);
    assert.deepEqual(await fixture.effects(), ['good/1']);
  });

  it('drains the backlog of an unblocked key in full batches', async () => {
    let next = 0;
    const take: Take = async (deliveries) =>
      deliveries.map(({ message }) => {
        if (message.number !== next) return 'early';
        next += 1;
        return 'done';
      });
    // After the last read, the consumer's buffer is almost full of messages from the end of the backlog.
    await publish(...numbered('a', 1, 99));
    const consumer = new StreamConsumer(fixture.redis, take, { ...defaults, maxBuffered: 10, retry: 0 });
    await consumer.open();
    await until('the backlog is read', () => consumer.turn(1).then(async () => (await pending()) === 99));
    next = 1;
    for (let turn = 0; turn < 20; turn += 1) await consumer.turn(1);
    assert.equal(await pending(), 0);
  });

  it('rejects a node-redis client', () => {
    assert.throws(() => new StreamConsumer(createClient() as never, async () => [], defaults), /node-redis/);
  });
});
