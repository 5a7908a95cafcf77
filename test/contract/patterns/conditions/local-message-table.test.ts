import assert from 'node:assert/strict';
import { createClient } from 'redis';
import {
  type Database,
  enqueue,
  outboxTables,
  publishUnsent,
  type RelayOptions,
  relay,
  type Streams,
} from '../../../../src/patterns/local-message-table.ts';
import { commitOutcomes } from './support/lost-commit.ts';
import { apply, MessagingFixture, numbered, payloadsIn } from './support/messaging.ts';
import { thrownValues } from './support/thrown-values.ts';
import { until } from './support/until.ts';

const defaults = { stream: 'messages', pollInterval: 10, idleTimeout: 60_000 } as const;
const claims = "SELECT pid FROM pg_locks WHERE locktype = 'advisory'";

describe('transactional outbox under production conditions', () => {
  const fixture = new MessagingFixture(outboxTables);
  const published = (): Promise<string[]> => payloadsIn(fixture.redis, 'messages');
  const untilSent = (): Promise<unknown> =>
    until(
      'all rows are marked',
      async () => (await fixture.column('SELECT id FROM outbox WHERE sent_at IS NULL')).length === 0,
    );

  function commit(names: readonly string[], database = fixture.database): Promise<void> {
    return database.transaction(async (session) => {
      for (const payload of names) {
        await apply(session, { payload });
        await enqueue(session, 'a', payload);
      }
    });
  }

  function start(
    database: Database,
    options: Partial<RelayOptions> = {},
    streams: Streams = fixture.redis,
  ): () => Promise<void> {
    return fixture.start((signal) => relay(database, streams, { ...defaults, ...options, signal }));
  }

  async function assertAllPublishedInOrder(): Promise<void> {
    await untilSent();
    assert.deepEqual([...new Set(await published())], await fixture.effects());
  }

  for (const outcome of commitOutcomes) {
    it(`leaves no gap when the sender's connection breaks during a COMMIT that ends in ${outcome}`, async () => {
      const { lost, database } = await fixture.losingCommit('effect');
      start(fixture.database);
      const first = assert.rejects(commit(['first'], database));
      await lost.sever();
      await first;
      const second = commit(['second']);
      await lost.untilBlockedOr(second);
      await lost.finish(outcome);
      await second;
      await assertAllPublishedInOrder();
      assert.deepEqual(
        await fixture.column('SELECT number FROM outbox ORDER BY id'),
        outcome === 'commit' ? ['1', '2'] : ['1'],
      );
    });

    it(`continues when the relay's connection breaks during a COMMIT that ends in ${outcome}`, async () => {
      await commit(['first']);
      const { lost, database } = await fixture.losingCommit('outbox');
      start(database);
      await lost.sever();
      await commit(['second']);
      await lost.finish(outcome);
      await assertAllPublishedInOrder();
    });
  }

  it('makes progress with two relays when every publication outlasts the claim', async () => {
    await commit(numbered('a', 1, 2));
    const slow: Streams = {
      async xadd(...entry) {
        const [holder] = await fixture.column(claims);
        await until('the claim has expired', async () => !(await fixture.column(claims)).some((pid) => pid === holder));
        return fixture.redis.xadd(...entry);
      },
    };
    for (let i = 0; i < 2; i += 1) start(fixture.database, { idleTimeout: 200, batch: 1 }, slow);
    await assertAllPublishedInOrder();
  });

  it('drains a backlog of several transactions without waiting for the next poll', async () => {
    await commit(numbered('a', 1, 45));
    start(fixture.database, { batch: 2, pollInterval: 600_000 });
    await untilSent();
    assert.deepEqual(await published(), numbered('a', 1, 45));
  });

  it('publishes by polling when `listen` and the error callback throw any value', async () => {
    for (const { name, value, fail } of thrownValues) {
      const errors: unknown[] = [];
      const failed = (error: unknown): void => {
        errors.push(error);
        throw error;
      };
      await commit([name]);
      const stop = start(fixture.database, { listen: fail, failed });
      await assertAllPublishedInOrder();
      await stop();
      assert.deepEqual(errors, [value]);
    }
  });

  it('releases the claim and loses nothing after an abort at any point', async () => {
    await fixture.abortEverywhere(
      async (point, database, key) => {
        await commit(numbered(key, 1, 3));
        const finished = new AbortController();
        const onePass: Database = { session: (use) => database.session(use).finally(() => finished.abort()) };
        const signal = AbortSignal.any([point.signal, finished.signal]);
        await relay(onePass, point.client(fixture.redis), { ...defaults, batch: 2, signal });
      },
      async () => {
        assert.deepEqual(await fixture.column(claims), []);
        await publishUnsent(fixture.database, fixture.redis, defaults);
        await assertAllPublishedInOrder();
      },
    );
  });

  it('stops while `listen` is pending, and unsubscribes when it completes', async () => {
    const subscribed = fixture.gate();
    let listening = true;
    const unsubscribe = (): void => {
      listening = false;
    };
    await start(fixture.database, { listen: () => subscribed.promise.then(() => unsubscribe) })();
    subscribed.resolve();
    await until('the relay has unsubscribed', () => !listening);
  });

  it('does not leak its settings or its lock to other PgBouncer clients', async () => {
    const database = await fixture.behindPgBouncer(1);
    const state = `SELECT current_setting('synchronous_commit') AS durability, current_setting('idle_session_timeout') AS idle,
      current_setting('idle_in_transaction_session_timeout') AS idle_in_transaction, EXISTS (${claims}) AS locked`;
    await database.query('SET synchronous_commit = on');
    const before = await database.query(state);
    await commit(['first'], database);
    start(database);
    await assertAllPublishedInOrder();
    assert.deepEqual((await database.query(state)).rows, before.rows);
  });

  it('publishes each message once with two relays behind PgBouncer', async () => {
    const database = await fixture.behindPgBouncer(3);
    for (let i = 0; i < 2; i += 1) start(database, { pollInterval: 1 });
    for (const name of numbered('a', 1, 30)) await commit([name], database);
    await untilSent();
    assert.deepEqual(await published(), numbered('a', 1, 30));
  });

  it('polls with one statement, and publishes a batch with four more', async () => {
    const passes: number[] = [];
    const counting: Database = {
      session: (use) =>
        fixture.database.session((session) => {
          let statements = 0;
          const query: typeof session.query = (statement, values) => {
            statements += 1;
            return session.query(statement, values);
          };
          return use({ query }).finally(() => passes.push(statements));
        }),
    };
    await commit(numbered('a', 1, 3));
    start(counting);
    await until('the relay has polled twice', () => passes.length >= 2);
    assert.deepEqual(passes.slice(0, 2), [5, 1]);
  });

  it('rejects a node-redis client', async () => {
    const redis = createClient() as never;
    await assert.rejects(publishUnsent(fixture.database, redis, defaults), /node-redis/);
    await assert.rejects(relay(fixture.database, redis, { ...defaults, signal: AbortSignal.abort() }), /node-redis/);
  });
});
