/** Tests Redis idempotency keys with slow effects, failing effects, aborts and lost commits. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  type Answer,
  type RedisCommands,
  RedisIdempotencyKeys,
} from '../../../../src/patterns/idempotency-key-redis.ts';
import { sharedPostgres, sharedRedis } from '../shared-servers.ts';
import { atEveryAbortPoint } from './support/abort-points.ts';
import { LostCommit } from './support/lost-commit.ts';
import { thrownValues } from './support/thrown-values.ts';
import { until } from './support/until.ts';

const shared = { account: null };
const name = 'idempotency:["","k"]';
const receipt = (charge: number): Answer => ({ status: 201, body: charge });
const failure = new Error('The payment failed.');
const failing = (): Promise<Answer> => Promise.reject(failure);

function assertUnknown({ status, body }: Answer): void {
  assert.deepEqual([status, (body as { code?: string }).code], [500, 'outcome-unknown']);
}

describe('Redis idempotency keys under production conditions', () => {
  const { connect } = sharedRedis();
  let charges: number;
  beforeEach(() => {
    charges = 0;
  });
  const pay = async (): Promise<Answer> => receipt(++charges);
  const secondWorker = (): Promise<Answer> => new RedisIdempotencyKeys(connect(), pay).answer('k', {}, shared);

  it('renews the claim while the effect outlasts the lease', async () => {
    const redis = connect();
    const lease = 1500;
    const slow = async (): Promise<Answer> => {
      const firstExpiry = await redis.pexpiretime(name);
      await until(
        'a renewal follows the first expiry',
        async () => (await redis.pexpiretime(name)) > firstExpiry + lease,
      );
      assert.equal((await secondWorker()).status, 409);
      return pay();
    };
    assert.deepEqual(await new RedisIdempotencyKeys(redis, slow, { lease }).answer('k', {}, shared), receipt(1));
    assert.deepEqual(await secondWorker(), receipt(1));
  });

  it('stops renewing for an effect that hangs longer than `keep`', async () => {
    const redis = connect();
    const hanging = async (): Promise<Answer> => {
      await until('the claim expires', async () => !(await redis.exists(name)));
      return pay();
    };
    assert.deepEqual(
      await new RedisIdempotencyKeys(redis, hanging, { lease: 200, keep: 200 }).answer('k', {}, shared),
      receipt(1),
    );
  });

  it('stores the response when the claim expired and no other worker took it', async () => {
    const redis = connect();
    await new RedisIdempotencyKeys(redis, () => redis.pexpire(name, 0).then(pay)).answer('k', {}, shared);
    assert.deepEqual(await secondWorker(), receipt(1));
  });

  it('reports the duplicate when another worker took the expired claim', async () => {
    const redis = connect();
    const frozen = new RedisIdempotencyKeys(redis, () => redis.pexpire(name, 0).then(secondWorker).then(pay));
    await assert.rejects(frozen.answer('k', {}, shared), {
      name: 'ClaimLost',
      message: /may have run twice/,
      answer: receipt(2),
    });
    assert.deepEqual(await secondWorker(), receipt(1));
  });

  it('does not start the effect when the reply to its claim arrives after another worker finished', async () => {
    const redis = connect();
    const delayed: RedisCommands = {
      async set(...args) {
        const reply = await redis.set(...args);
        await until('the second worker has finished', async () => (await secondWorker()).status === 201);
        return reply;
      },
      get: (key) => redis.get(key),
      eval: (...args) => redis.eval(...args),
    };
    assert.equal((await new RedisIdempotencyKeys(delayed, pay, { lease: 50 }).answer('k', {}, shared)).status, 409);
    assert.equal(charges, 1);
  });

  it('rethrows any value unchanged, and rejects retries for as long as responses are kept', async () => {
    const redis = connect();
    const retries = new RedisIdempotencyKeys(redis, pay);
    for (const { value, fail } of thrownValues) {
      await redis.del(name);
      await assert.rejects(new RedisIdempotencyKeys(redis, fail).answer('k', {}, shared), (error) => error === value);
      assertUnknown(await retries.answer('k', {}, shared));
      assert.ok((await redis.pttl(name)) > 80_000_000);
    }
    assert.equal((await retries.answer('k', { other: true }, shared)).status, 422);
    assert.equal(charges, 0);
  });

  it('allows a retry after a failure that had no effect', async () => {
    const keys = new RedisIdempotencyKeys(connect(), failing, { hadNoEffect: (error) => error === failure });
    await assert.rejects(keys.answer('k', {}, shared), failure);
    assert.deepEqual(await secondWorker(), receipt(1));
  });

  for (const [what, hadNoEffect] of Object.entries({
    'returns false': (): boolean => false,
    'resolves to false': async (): Promise<boolean> => false,
    throws: () => assert.fail(),
  })) {
    it(`rejects retries when hadNoEffect ${what}`, async () => {
      await assert.rejects(
        new RedisIdempotencyKeys(connect(), failing, { hadNoEffect }).answer('k', {}, shared),
        failure,
      );
      assertUnknown(await secondWorker());
    });
  }

  it('rejects retries when the response cannot be stored as JSON', async () => {
    const keys = new RedisIdempotencyKeys(connect(), async () => ({ status: 201, body: 1n }), {
      hadNoEffect: () => true,
    });
    await assert.rejects(keys.answer('k', {}, shared), /BigInt/);
    assertUnknown(await secondWorker());
  });

  for (const [effect, thrown, status] of [
    [failing, failure, 500],
    [pay, /Connection is closed/, 201],
  ] as const) {
    it(`stores the ${status} response once Redis is reachable again`, async () => {
      const redis = connect();
      const disconnect = (): Promise<unknown> => Promise.all([once(redis, 'end'), redis.quit()]);
      const keys = new RedisIdempotencyKeys(redis, () => disconnect().then(effect), { lease: 300 });
      await assert.rejects(keys.answer('k', {}, shared), thrown);
      await redis.connect();
      await until('the response is stored', async () => (await redis.pttl(name)) > 300);
      assert.equal((await secondWorker()).status, status);
    });
  }

  it('resolves a key only if its outcome is unknown and the account matches', async () => {
    const redis = connect();
    const keys = new RedisIdempotencyKeys(redis, failing);
    const ann = { account: 'ann' };
    await assert.rejects(keys.answer('k', {}, ann), failure);
    assert.equal(await keys.resolve('k', receipt(7), shared), false);
    await assert.rejects(keys.resolve('k', undefined as never, ann), /a response or 'no-effect'/);
    assert.equal(await keys.resolve('k', receipt(7), ann), true);
    assert.equal(await keys.resolve('k', 'no-effect', ann), false);
    assert.deepEqual(await keys.answer('k', {}, ann), receipt(7));
    await new RedisIdempotencyKeys(redis, async () => {
      assert.equal(await keys.resolve('k', 'no-effect', shared), false);
      return pay();
    }).answer('k', {}, shared);
  });

  it('does not apply a delayed resolution to a later failure', async () => {
    const redis = connect();
    const keys = new RedisIdempotencyKeys(redis, failing);
    await assert.rejects(keys.answer('k', {}, shared), failure);
    const delayed: RedisCommands = {
      set: (...args) => redis.set(...args),
      eval: (...args) => redis.eval(...args),
      async get(key) {
        const reply = await redis.get(key);
        await keys.resolve('k', 'no-effect', shared);
        await assert.rejects(keys.answer('k', {}, shared), failure);
        return reply;
      },
    };
    assert.equal(await new RedisIdempotencyKeys(delayed, pay).resolve('k', 'no-effect', shared), false);
    assertUnknown(await secondWorker());
  });

  for (const legacyKeys of ['read', 'ignore'] as const) {
    it(`charges once after an abort at any command, with legacyKeys '${legacyKeys}'`, async () => {
      const redis = connect({ stringNumbers: true });
      await atEveryAbortPoint(async (point) => {
        await redis.flushall();
        charges = 0;
        const keys = new RedisIdempotencyKeys(point.client(redis), () => point.around('the effect', pay), {
          legacyKeys,
        });
        await keys
          .answer('k', {}, { ...shared, signal: point.signal })
          .catch((error) => assert.equal(error, point.reason));
        await point.settled();
        assert.deepEqual(await secondWorker(), receipt(1));
      });
    });
  }

  describe('with an effect in Postgres', () => {
    const postgres = sharedPostgres();

    for (const outcome of ['commit', 'rollback'] as const) {
      it(`rejects retries after a lost COMMIT, and charges once when it is resolved as a ${outcome}`, async () => {
        await postgres.connect().query('CREATE TABLE charge (amount int)');
        const lost = await LostCommit.arm(postgres.endpoint, 'charge');
        try {
          const sql = postgres.connect(lost.endpoint);
          const keys = new RedisIdempotencyKeys(connect(), () => sql.query('INSERT INTO charge VALUES (5)').then(pay));
          const first = assert.rejects(keys.answer('k', {}, shared), /ECONNRESET|terminated/);
          await lost.sever();
          await first;
          assertUnknown(await keys.answer('k', {}, shared));
          await lost.finish(outcome);
          assert.equal(await keys.resolve('k', outcome === 'commit' ? receipt(1) : 'no-effect', shared), true);
          assert.deepEqual(await keys.answer('k', {}, shared), receipt(1));
          assert.equal((await sql.query('SELECT FROM charge')).rowCount, 1);
        } finally {
          await lost.close();
        }
      });
    }
  });
});
