import assert from 'node:assert/strict';
import {
  type Delivery,
  type Notice,
  notificationSchema,
  notify,
  receive,
  receivedSchema,
  reconcile,
  type Session,
  sendDue,
} from '../../../../src/patterns/best-effort-notification.ts';
import { commitOutcomes } from './support/lost-commit.ts';
import { apply, MessagingFixture } from './support/messaging.ts';
import { thrownValues } from './support/thrown-values.ts';
import { until } from './support/until.ts';

const notice = (key: string): Notice => ({ key, version: 1, body: 'paid' });
const applyNotice = (session: Session, { key, version }: Notice): Promise<void> =>
  apply(session, { payload: `${key}/${version}` });

describe('best-effort notification under production conditions', () => {
  const fixture = new MessagingFixture(notificationSchema + receivedSchema);
  const states = (): Promise<string[]> => fixture.column('SELECT DISTINCT state FROM notification');
  const deliveryTo = (database = fixture.database): Delivery => ({
    send: (sent) => receive(database, sent, applyNotice).then(() => 200),
    limit: 60_000,
  });

  /** Retries immediately, and checks that the notification has taken effect exactly once. */
  async function assertDeliveredByRetry(key: string): Promise<void> {
    await fixture.database.query('UPDATE notification SET next_try = now()');
    await sendDue(fixture.database, deliveryTo());
    assert.deepEqual(await states(), ['acknowledged']);
    assert.deepEqual(await fixture.effects(key), [`${key}/1`]);
  }

  for (const outcome of commitOutcomes) {
    it(`applies a notification once when the receiver's connection breaks during a COMMIT that ends in ${outcome}`, async () => {
      const { lost, database } = await fixture.losingCommit('effect');
      const first = assert.rejects(receive(database, notice('a'), applyNotice));
      await lost.sever();
      await first;
      const retry = receive(database, notice('a'), applyNotice);
      await lost.untilBlockedOr(retry);
      await lost.finish(outcome);
      assert.equal(await retry, outcome === 'rollback');
      assert.deepEqual(await fixture.effects(), ['a/1']);
    });

    for (const [i, write] of ['claim', 'acknowledgment'].entries()) {
      it(`delivers when the connection breaks while the sender's ${write} ends in ${outcome}`, async () => {
        await notify(fixture.database, notice('a'));
        const { lost, database } = await fixture.losingCommit('notification', i + 1);
        const first = assert.rejects(sendDue(database, deliveryTo()));
        await lost.sever();
        await first;
        await lost.finish(outcome);
        await assertDeliveredByRetry('a');
      });
    }
  }

  it('applies a notification once when the receiver exceeds the time limit and a second sender retries', async () => {
    const [entered, release] = [fixture.gate(), fixture.gate()];
    const slowly: typeof applyNotice = async (session, sent) => {
      entered.resolve();
      await release.promise;
      await applyNotice(session, sent);
    };
    await notify(fixture.database, notice('a'));
    await sendDue(fixture.database, {
      send: (sent) => receive(fixture.database, sent, slowly).then(() => 200),
      limit: 20,
    });
    await entered.promise;
    const second = assertDeliveredByRetry('a');
    await until(
      'the retry is blocked',
      async () => (await fixture.column('SELECT pid FROM pg_locks WHERE NOT granted'))[0],
    );
    release.resolve();
    await second;
  });

  it('records any value that `send` throws as a failure, without an unhandled rejection', async () => {
    const failures = new Map(thrownValues.map(({ name, fail }) => [name, fail]));
    failures.set('no message', () => Promise.reject(Object.assign(new Error(), { message: undefined })));
    for (const key of failures.keys()) await notify(fixture.database, notice(key));
    const signals: AbortSignal[] = [];
    const send: Delivery['send'] = ({ key }, signal) => {
      signals.push(signal);
      return failures.get(key)?.() ?? Promise.resolve(200);
    };
    await sendDue(fixture.database, { send, limit: 20, intervals: [] });
    // Wait for the remaining timeouts to fire. If a timeout causes an unhandled rejection, Mocha fails this test.
    await until('all time limits have expired', () => signals.every(({ aborted }) => aborted));
    assert.deepEqual(await states(), ['given up']);
    assert.ok((await fixture.column('SELECT problem FROM notification')).includes('before\\0after'));
  });

  it('still accepts a notification after `apply` or `ask` has thrown any value', async () => {
    for (const { value, fail } of thrownValues) {
      await assert.rejects(receive(fixture.database, notice('a'), fail), (error) => error === value);
      assert.deepEqual(await reconcile(fixture.database, ['a'], fail, applyNotice), { healed: [], unknown: ['a'] });
    }
    assert.equal(await receive(fixture.database, notice('a'), applyNotice), true);
  });

  it('applies a notification once after the sender or receiver is aborted at any point', async () => {
    await fixture.abortEverywhere(async (_, database, key) => {
      await notify(fixture.database, notice(key));
      await sendDue(database, deliveryTo(database));
    }, assertDeliveredByRetry);
  });

  it('sends each notification once with two senders behind PgBouncer', async () => {
    const database = await fixture.behindPgBouncer(3);
    for (const key of ['a', 'b', 'c']) await notify(database, notice(key));
    await Promise.all([1, 2].map(() => sendDue(database, deliveryTo(database))));
    assert.deepEqual((await fixture.effects()).sort(), ['a/1', 'b/1', 'c/1']);
    assert.deepEqual(await fixture.column('SELECT tries FROM notification'), [1, 1, 1]);
    assert.deepEqual(await states(), ['acknowledged']);
  });
});
