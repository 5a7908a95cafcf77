import assert from 'node:assert/strict';
import { createClient } from 'redis';
import {
  checkTransaction,
  type Database,
  type HalfMessages,
  type StatusCheck,
  sendInTransaction,
  TransactionBroker,
  transactionTable,
} from '../../../../src/patterns/reliable-message.ts';
import { commitOutcomes } from './support/lost-commit.ts';
import { apply, MessagingFixture, payloadsIn } from './support/messaging.ts';
import { thrownValues } from './support/thrown-values.ts';

const immediately = { name: 'A', first: 0, interval: 0, timeout: 60_000 } as const;

describe('reliable messaging under production conditions', () => {
  const fixture = new MessagingFixture(transactionTable);
  const ask: StatusCheck = (id) => checkTransaction(fixture.database, id);
  const undecided = (): Promise<number> => fixture.redis.xlen('{orders}:half');
  const send = (database: Database, to: HalfMessages, payload: string): Promise<void> =>
    sendInTransaction(database, to, payload, (session) => apply(session, { payload }));
  let broker: TransactionBroker;

  beforeEach(async () => {
    broker = new TransactionBroker(fixture.redis, 'orders');
    await broker.open();
  });

  /**
   * Runs a transaction status check, and asserts that exactly the committed messages are delivered.
   * @returns the delivered payloads
   */
  async function settle(): Promise<string[]> {
    await broker.check(ask, immediately);
    const delivered = (await payloadsIn(fixture.redis, 'orders')).sort();
    assert.deepEqual(delivered, (await fixture.effects()).sort());
    assert.equal(await undecided(), 0);
    return delivered;
  }

  for (const outcome of commitOutcomes) {
    it(`waits for the outcome when the connection breaks during a COMMIT that ends in ${outcome}`, async () => {
      const { lost, database } = await fixture.losingCommit('effect');
      const sending = assert.rejects(send(database, broker, 'order'));
      await lost.sever();
      await sending;
      await broker.check(ask, immediately);
      assert.equal(await undecided(), 1);
      await lost.finish(outcome);
      assert.deepEqual(await settle(), outcome === 'commit' ? ['order'] : []);
    });

    it(`decides nothing when a check's connection breaks during a COMMIT that ends in ${outcome}`, async () => {
      const { lost, database } = await fixture.losingCommit('message_transaction');
      await broker.prepare('id', 'order');
      await Promise.all([broker.check((id) => checkTransaction(database, id), immediately), lost.sever()]);
      assert.equal(await undecided(), 1);
      await lost.finish(outcome);
      assert.deepEqual(await settle(), []);
    });
  }

  for (const route of ['on a direct connection', 'behind PgBouncer']) {
    it(`delivers a transaction that outlasts all checks of two brokers, ${route}`, async () => {
      const database = route === 'behind PgBouncer' ? await fixture.behindPgBouncer(2) : fixture.database;
      await sendInTransaction(database, broker, 'order', async (session) => {
        for (const name of ['A', 'B'])
          await broker.check((id) => checkTransaction(database, id), { ...immediately, name, checks: 2 });
        assert.equal(Object.keys(await broker.parked()).length, 1);
        await apply(session, { payload: 'order' });
      });
      assert.deepEqual(await settle(), ['order']);
      assert.deepEqual(await fixture.column("SELECT pid FROM pg_locks WHERE locktype = 'advisory'"), []);
    });
  }

  it('delivers once when a second broker decides during a slow check', async () => {
    await broker.prepare('id', 'order');
    const slow: StatusCheck = async () => {
      await broker.check(async () => 'committed', { ...immediately, name: 'B' });
      return 'committed';
    };
    await broker.check(slow, immediately);
    assert.deepEqual(await payloadsIn(fixture.redis, 'orders'), ['order']);
  });

  it('drops the message and rethrows any value that `work` throws', async () => {
    for (const { value, fail } of thrownValues) {
      await assert.rejects(sendInTransaction(fixture.database, broker, 'order', fail), (error) => error === value);
    }
    assert.equal(await undecided(), 0);
    assert.deepEqual(await settle(), []);
  });

  it('parks the message when `ask` throws any value', async () => {
    for (const { name, fail } of thrownValues) {
      const half = await broker.prepare(name, 'order');
      await broker.check(fail, { ...immediately, checks: 1 });
      assert.equal((await broker.parked())[half], name);
    }
  });

  it('reports a committed transaction as successful when the call to the broker throws any value', async () => {
    for (const { name, fail } of thrownValues) {
      await send(fixture.database, { prepare: broker.prepare.bind(broker), commit: fail, rollback: fail }, name);
    }
    assert.equal((await settle()).length, thrownValues.length);
  });

  it('delivers exactly the committed messages after an abort at any point of a send or check', async () => {
    await fixture.abortEverywhere(
      async (point, database, key) => {
        const aborted = new TransactionBroker(point.client(fixture.redis), 'orders');
        await broker.prepare(key, 'never committed');
        await send(database, aborted, key);
        await aborted.check((id) => checkTransaction(database, id), { ...immediately, signal: point.signal });
      },
      async () => void (await settle()),
    );
  });

  it('does not commit work that continues after `transaction` has rejected', async () => {
    const release = fixture.gate();
    let running: Promise<unknown> | undefined;
    const timingOut: Database = {
      transaction(work) {
        running = fixture.database.transaction((session) => release.promise.then(() => work(session)));
        return Promise.reject(new Error('Timed out.'));
      },
    };
    await assert.rejects(send(timingOut, broker, 'order'), /Timed out/);
    release.resolve();
    await Promise.allSettled([running]);
    assert.deepEqual(await settle(), []);
  });

  it('checks messages although a new one arrives before every read', async () => {
    const redis = fixture.openRedis();
    let reads = 0;
    const xreadgroup = async (...args: string[]): Promise<unknown> => {
      assert.ok(++reads < 50, 'The broker keeps reading and never checks.');
      await broker.prepare(`id-${reads}`, 'order');
      return redis.call('XREADGROUP', ...args);
    };
    await new TransactionBroker(Object.assign(redis, { xreadgroup }), 'orders').check(ask, immediately);
    assert.equal(await undecided(), 0);
  });

  it('works with the `stringNumbers` option of ioredis', async () => {
    const other = new TransactionBroker(fixture.openRedis({ stringNumbers: true }), 'orders');
    assert.equal(await other.commit(await other.prepare('first', 'order')), true);
    await other.prepare('second', 'order');
    await other.check(ask, { ...immediately, interval: 600_000 });
    assert.equal(await undecided(), 0);
  });

  it('rejects a node-redis client', () => {
    assert.throws(() => new TransactionBroker(createClient() as never, 'orders'), /node-redis/);
  });
});
