/** Every way to deduplicate a request keeps one customer's response from the others. */
import assert from 'node:assert/strict';
import { answerByRow, IdempotencyKeys, idempotencyKeys } from '../../../src/patterns/idempotency-key.ts';
import { RedisIdempotencyKeys } from '../../../src/patterns/idempotency-key-redis.ts';
import { TestDatabase } from '../../support/patterns/databases.ts';
import { sharedPostgres, sharedRedis } from './shared-servers.ts';

describe('the scope of an idempotency key', () => {
  let database: TestDatabase;
  let purchases: number;
  afterEach(() => database.close());
  const [postgres, redis] = [sharedPostgres(), sharedRedis()];
  beforeEach(async () => {
    purchases = 0;
    database = new TestDatabase({ ...postgres.endpoint });
    await database.query(idempotencyKeys);
  });

  const buy = async () => ({ status: 201, body: { voucher: ++purchases } });
  const table = {
    async write(session, _, key, fingerprint) {
      const answer = await buy();
      await session.query('INSERT INTO idempotency_key VALUES ($1, $2, $3)', [key, fingerprint, answer]);
      return answer;
    },
    read: async (session, key) => (await session.query('SELECT * FROM idempotency_key WHERE key = $1', [key])).rows[0],
  };
  const patterns = {
    IdempotencyKeys: () => new IdempotencyKeys(database, buy),
    answerByRow: () => ({
      answer: (key, request, options) => answerByRow(database, table, { key, ...options }, request),
    }),
    RedisIdempotencyKeys: () => new RedisIdempotencyKeys(redis.connect(), buy),
  };

  for (const [name, create] of Object.entries(patterns)) {
    it(`is required by ${name}`, async () => {
      const keys = create();
      const refusal = { name: 'TypeError', message: /needs an account.*Pass \{ account \}/ };
      const invalid = [undefined, '', Number.NaN, {}, Promise.resolve('ann'), false].map((account) => ({ account }));
      for (const options of [undefined, {}, ...invalid]) {
        await assert.rejects(keys.answer('k', {}, options), refusal);
        if (keys.resolve) await assert.rejects(keys.resolve('k', 'no-effect', options), refusal);
      }
      assert.equal(purchases, 0);
    });

    it(`separates accounts in ${name}, even if a key imitates a stored name`, async () => {
      const keys = create();
      const imitations = ['["ann","k"]', '[42,"k"]', '[null,"k"]', '["","k"]', JSON.stringify([null, '["ann","k"]'])];
      const names = ['k', '","k', '\ud800', '\ud801', ...imitations.flatMap((one) => [one, `idempotency:${one}`])];
      for (const isSameRequest of [false, true]) {
        const seen = new Set();
        for (const account of ['ann', 'ann","', 42, '42', 'null', null]) {
          for (const key of names) {
            const request = isSameRequest ? {} : { account, key };
            const answer = await keys.answer(key, request, { account });
            // Without an account, Postgres cannot store a surrogate. An equal request may be an earlier release's.
            if (answer.status === 400 && account === null && !key.isWellFormed()) continue;
            if (answer.status === 409 && isSameRequest && key !== 'k') continue;
            assert.equal(answer.status, 201, `${account} ${key}`);
            assert.ok(!seen.has(answer.body.voucher), `${account} ${key}`);
            seen.add(answer.body.voucher);
            assert.deepEqual(await keys.answer(key, request, { account }), answer);
          }
        }
        await Promise.all([database.query('TRUNCATE idempotency_key'), redis.connect().flushall()]);
      }
    });
  }
});
