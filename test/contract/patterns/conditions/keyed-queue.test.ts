import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'redis';
import {
  type Database,
  type Handle,
  KeyedQueueWorker,
  queueTables,
  send,
  type WorkerOptions,
} from '../../../../src/patterns/keyed-queue.ts';
import { databaseOfClient, databaseOfPool } from '../../../../src/patterns/postgres.ts';
import { commitOutcomes } from './support/lost-commit.ts';
import { apply, MessagingFixture, messageNamed, numbered } from './support/messaging.ts';
import { thrownValues } from './support/thrown-values.ts';
import { until } from './support/until.ts';

const defaults = { stream: 'queue', partitions: 1, name: 'A', retry: 10 } as const;

describe('keyed queue under production conditions', () => {
  const fixture = new MessagingFixture(queueTables);
  const publish = (...names: string[]): Promise<void> => fixture.publish('queue:0', ...names);

  function start(
    handle: Handle,
    options: Partial<WorkerOptions> = {},
    database: Database = databaseOfPool(fixture.openPool()),
  ): () => Promise<void> {
    const worker = new KeyedQueueWorker(fixture.openRedis(), database, handle, { ...defaults, ...options });
    return fixture.start((signal) => worker.run(signal));
  }

  for (const outcome of commitOutcomes) {
    for (const number of [1, 2]) {
      it(`applies message ${number} once when the connection breaks during a COMMIT that ends in ${outcome}`, async () => {
        if (number === 2) await fixture.database.query("INSERT INTO queue_key VALUES ('a', 1)");
        const { lost, database } = await fixture.losingCommit('effect');
        await publish(`a/${number}`);
        start(apply, { lease: 120_000 }, database);
        await lost.sever();
        await lost.untilBlockedOr(fixture.gate().promise);
        await lost.finish(outcome);
        await publish(`a/${number + 1}`);
        await fixture.untilApplied(`a/${number + 1}`);
        assert.deepEqual(await fixture.effects(), numbered('a', number, number + 1));
      });
    }
  }

  const slowWork: readonly [name: string, messages: number, delay: Handle][] = [
    ['a backlog', 100, () => sleep(7)],
    ['one idle handler', 1, () => sleep(900)],
    ['one SQL statement', 1, (session) => session.query('SELECT pg_sleep(0.7)')],
  ];
  for (const [work, messages, delay] of slowWork) {
    // With a pool size of 1, the handler leaves no connection for renewals.
    for (const poolSize of [10, 1]) {
      it(`completes ${work} that outlasts the lease, with two workers and pools of ${poolSize}`, async () => {
        await publish(...numbered('a', 1, messages));
        const handle: Handle = (session, message) => delay(session, message).then(() => apply(session, message));
        for (const name of ['A', 'B']) {
          const pool = fixture.openPool();
          pool.options.max = poolSize;
          start(handle, { name, lease: 400 }, databaseOfPool(pool));
        }
        await fixture.untilApplied(`a/${messages}`);
        assert.deepEqual(await fixture.effects(), numbered('a', 1, messages));
      });
    }
  }

  it('renews the lease and serves other keys while one key with a backlog is stuck in its handler', async () => {
    const [entered, release] = [fixture.gate(), fixture.gate()];
    await publish(...numbered('a', 1, 250));
    const handle: Handle = async (session, message) => {
      entered.resolve();
      if (message.key === 'a') await release.promise;
      await apply(session, message);
    };
    start(handle, { lease: 1000 });
    await entered.promise;
    const expiry = async (): Promise<unknown> => (await fixture.column('SELECT until::text FROM queue_partition'))[0];
    const first = await expiry();
    try {
      await publish('b/1');
      await fixture.untilApplied('b/1');
      await until('the lease is renewed', async () => (await expiry()) !== first);
    } finally {
      release.resolve();
    }
    await fixture.untilApplied('a/250');
    assert.deepEqual(await fixture.effects('a'), numbered('a', 1, 250));
  });

  it('rolls back a handler that exceeds the timeout, rejects its late query, and retries', async () => {
    const errors: unknown[] = [];
    let lateWrite: (() => Promise<void>) | undefined;
    await publish('a/1');
    const handle: Handle = async (session, message) => {
      await apply(session, message);
      if (lateWrite) return;
      lateWrite = () => apply(session, message);
      await fixture.gate().promise;
    };
    start(handle, { timeout: 500, failed: (error) => errors.push(error) });
    await fixture.untilApplied('a/1');
    assert.match(String(errors[0]), /key 'a' exceeded the timeout of 500 ms/);
    await assert.rejects(lateWrite ?? assert.fail(), /exceeded the timeout/);
    assert.deepEqual(await fixture.effects(), ['a/1']);
  });

  it('retries after any thrown value, even if the error callback throws too', async () => {
    const remaining = new Map(thrownValues.map(({ name, fail }) => [name, fail]));
    const names = thrownValues.map(({ name }) => `${name}/1`);
    const errors: unknown[] = [];
    await publish(...names);
    const handle: Handle = (session, message) => {
      const fail = remaining.get(message.key);
      remaining.delete(message.key);
      return fail ? fail() : apply(session, message);
    };
    const failed = (error: unknown): void => {
      errors.push(error);
      throw error;
    };
    start(handle, { failed });
    for (const name of names) await fixture.untilApplied(name);
    assert.deepEqual((await fixture.effects()).sort(), names.sort());
    for (const { name, value } of thrownValues) assert.ok(errors.includes(value), name);
  });

  it("commits earlier messages and other keys' messages when one message always fails", async () => {
    await publish(...numbered('a', 1, 250), 'b/1');
    start((session, message) => (message.number === 3 ? Promise.reject(null) : apply(session, message)));
    await fixture.untilApplied('a/2');
    await fixture.untilApplied('b/1');
    assert.deepEqual(await fixture.effects('a'), ['a/1', 'a/2']);
  });

  it('applies a backlog that arrives in reverse order with duplicates', async () => {
    const names = numbered('a', 1, 220);
    await publish(...names.toReversed().flatMap((name) => [name, name]));
    start(apply);
    await fixture.untilApplied('a/220');
    assert.deepEqual(await fixture.effects(), names);
  });

  it('applies each message once after an abort at any point', async () => {
    const redis = fixture.openRedis();
    await fixture.abortEverywhere(
      async (point, database, key) => {
        await publish(...numbered(key, 1, 2));
        const worker = new KeyedQueueWorker(point.client(redis), database, apply, defaults);
        await worker.open();
        await worker.turn(1, point.signal);
      },
      async (key) => {
        await publish(`${key}/3`);
        const worker = new KeyedQueueWorker(redis, fixture.database, apply, defaults);
        await worker.open();
        await until('the successor has applied messages', () => worker.turn(1));
        assert.deepEqual(await fixture.effects(key), numbered(key, 1, 3));
      },
    );
  });

  it('stops and rolls back when it is aborted during a handler that never returns', async () => {
    const entered = fixture.gate();
    const database = databaseOfClient(await fixture.openClient());
    await publish('a/1');
    const handle: Handle = async (session, message) => {
      await apply(session, message);
      entered.resolve();
      await fixture.gate().promise;
    };
    const stop = start(handle, {}, database);
    await entered.promise;
    await stop();
    assert.equal((await database.query('SELECT FROM effect')).rowCount, 0);
  });

  it('works behind PgBouncer and leaves no session setting', async () => {
    const database = await fixture.behindPgBouncer(1);
    await publish('a/2', 'a/1', 'a/1', 'a/3');
    for (const name of ['A', 'B']) start(apply, { name }, database);
    await fixture.untilApplied('a/3');
    assert.deepEqual(await fixture.effects(), numbered('a', 1, 3));
    assert.deepEqual(
      (await database.query("SELECT name FROM pg_settings WHERE source = 'session' AND name LIKE 'idle%'")).rows,
      [],
    );
  });

  it('accepts keys that equal field names, and a client with a key prefix', async () => {
    const redis = fixture.openRedis({ keyPrefix: 'app:' });
    const names = ['key/1', 'number/1', 'payload/1'];
    for (const name of names) await send(redis, messageNamed(name), defaults);
    const worker = new KeyedQueueWorker(redis, fixture.database, apply, defaults);
    await worker.open();
    assert.equal(await worker.turn(1), 3);
    assert.deepEqual((await fixture.effects()).sort(), names);
  });

  it('reads past a message that arrives ahead of hundreds of its predecessors', async () => {
    await publish('a/251', ...numbered('a', 1, 250), 'b/1');
    const worker = new KeyedQueueWorker(fixture.redis, fixture.database, apply, { ...defaults, lease: 600_000 });
    await worker.open();
    for (let turn = 0; turn < 12; turn += 1) await worker.turn(1);
    assert.deepEqual(await fixture.effects('b'), ['b/1']);
    assert.deepEqual(await fixture.effects('a'), numbered('a', 1, 251));
  });

  it('eventually commits a handler that always needs longer than the timeout', async () => {
    await publish('a/1');
    start((session, message) => sleep(150).then(() => apply(session, message)), { timeout: 50 });
    await fixture.untilApplied('a/1');
    assert.deepEqual(await fixture.effects(), ['a/1']);
  });

  it('reports a handler that fails during shutdown', async () => {
    const [entered, release] = [fixture.gate(), fixture.gate()];
    const errors: unknown[] = [];
    await publish('a/1');
    const handle: Handle = () => {
      entered.resolve();
      return release.promise.then(() => Promise.reject('out of stock'));
    };
    // Run the handler without a real transaction, so that the worker does not have to wait for a ROLLBACK. The error is
    // then always reported within the shutdown grace period.
    const database: Database = { ...fixture.database, transaction: (work) => work(fixture.database) };
    const stop = start(handle, { failed: (error) => errors.push(error) }, database);
    await entered.promise;
    release.resolve();
    await stop();
    assert.deepEqual(errors, ['out of stock']);
  });

  it('rejects a node-redis client', async () => {
    const redis = createClient() as never;
    assert.throws(() => new KeyedQueueWorker(redis, fixture.database, apply, defaults), /node-redis/);
    await assert.rejects(send(redis, messageNamed('a/1'), defaults), /node-redis/);
  });
});
