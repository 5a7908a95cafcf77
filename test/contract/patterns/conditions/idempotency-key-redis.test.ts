/** Redis idempotency keys with slow effects, failing effects, aborts and lost commits. */
import assert from 'node:assert/strict';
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

const name = 'idempotency:["","k"]';
const receipt = (charge: number): Answer => ({ status: 201, body: charge });

describe('Redis idempotency keys under production conditions', () => {
  const { connect } = sharedRedis();
  let charges: number;
  beforeEach(() => {
    charges = 0;
  });
  const pay = async (): Promise<Answer> => receipt(++charges);
  const secondWorker = (): Promise<Answer> => new RedisIdempotencyKeys(connect(), pay).answer('k', {});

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
    assert.deepEqual(await new RedisIdempotencyKeys(redis, slow, { lease }).answer('k', {}), receipt(1));
    assert.deepEqual(await secondWorker(), receipt(1));
  });

  it('stops renewing for an effect that hangs longer than `keep`', async () => {
    const redis = connect();
    const hanging = async (): Promise<Answer> => {
      await until('the claim expires', async () => !(await redis.exists(name)));
      return pay();
    };
    assert.deepEqual(
      await new RedisIdempotencyKeys(redis, hanging, { lease: 200, keep: 200 }).answer('k', {}),
      receipt(1),
    );
  });

  it('stores the response when the claim expired and no other worker took it', async () => {
    const redis = connect();
    await new RedisIdempotencyKeys(redis, () => redis.pexpire(name, 0).then(pay)).answer('k', {});
    assert.deepEqual(await secondWorker(), receipt(1));
  });

  it('reports the duplicate when another worker took the expired claim', async () => {
    const redis = connect();
    const frozen = new RedisIdempotencyKeys(redis, () => redis.pexpire(name, 0).then(secondWorker).then(pay));
    await assert.rejects(frozen.answer('k', {}), {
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
    assert.equal((await new RedisIdempotencyKeys(delayed, pay, { lease: 50 }).answer('k', {})).status, 409);
    assert.equal(charges, 1);
  });

  it('rethrows any value unchanged, and allows a retry only after the claim expires', async () => {
    const redis = connect();
    const retry = async (key: string): Promise<number> =>
      (await new RedisIdempotencyKeys(redis, pay).answer(key, {})).status;
    const cases = thrownValues.map(async ({ name: key, value, fail }) => {
      const { signal } = new AbortController();
      await assert.rejects(
        new RedisIdempotencyKeys(redis, fail).answer(key, {}, { signal }),
        (error) => error === value,
      );
      assert.equal(await retry(key), 409, key);
      const short = new RedisIdempotencyKeys(redis, fail, { lease: 300 });
      await assert.rejects(short.answer(`short ${key}`, {}), (error) => error === value);
      await until('the retry succeeds', async () => (await retry(`short ${key}`)) === 201);
    });
    await Promise.all(cases);
    assert.equal(charges, thrownValues.length);
  });

  for (const legacyKeys of ['read', 'write', 'ignore'] as const) {
    it(`charges once after an abort at any command, with legacyKeys '${legacyKeys}'`, async () => {
      const redis = connect({ stringNumbers: true });
      await atEveryAbortPoint(async (point) => {
        await redis.flushall();
        charges = 0;
        const keys = new RedisIdempotencyKeys(point.client(redis), () => point.around('the effect', pay), {
          legacyKeys,
        });
        await keys.answer('k', {}, { signal: point.signal }).catch((error) => assert.equal(error, point.reason));
        await point.settled();
        assert.deepEqual(await secondWorker(), receipt(1));
      });
    });
  }

  describe('with an effect in Postgres', () => {
    const postgres = sharedPostgres();

    it("refuses retries after the effect's COMMIT is lost, but only until the claim expires", async () => {
      await postgres.connect().query('CREATE TABLE charge (amount int)');
      const lost = await LostCommit.arm(postgres.endpoint, 'charge');
      try {
        const [redis, sql] = [connect(), postgres.connect(lost.endpoint)];
        const keys = new RedisIdempotencyKeys(redis, () => sql.query('INSERT INTO charge VALUES (5)').then(pay));
        const first = assert.rejects(keys.answer('k', {}), /ECONNRESET|terminated/);
        await lost.sever();
        await first;
        assert.equal((await keys.answer('k', {})).status, 409);
        await lost.finish('commit');
        // The documented limit: Redis cannot know the outcome of a transaction in another system.
        await redis.pexpire(name, 0);
        await keys.answer('k', {});
        assert.equal((await sql.query('SELECT FROM charge')).rowCount, 2);
      } finally {
        await lost.close();
      }
    });
  });
});
