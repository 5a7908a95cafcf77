/** A payment that an earlier release processed is not processed again. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fc from 'fast-check';
import type * as Pattern from '../../../../src/patterns/idempotency-key-redis.ts';
import { migrateRedisKeys } from '../../../../src/patterns/redis-migration.ts';
import { releases } from '../../../support/patterns/released-patterns.ts';
import { until } from '../conditions/support/until.ts';
import type { AnyRedis } from '../control-connections.ts';
import { patternOf, type Version } from '../lock-adapters.ts';
import { sharedCluster, sharedRedis } from '../shared-servers.ts';

const shared = { account: null };
const payment = { amount: 5 };
const receipt = (charge: number): Pattern.Answer => ({ status: 201, body: { charge } });

describe('upgrading idempotency keys in Redis', () => {
  const server = sharedRedis();
  const cluster = sharedCluster();
  let charges: number;
  /** The first charge finishes only after this promise resolves. */
  let firstCharge: Promise<void> | undefined;

  beforeEach(() => {
    charges = 0;
    firstCharge = undefined;
  });

  async function service(
    version: Version,
    redis: Pattern.RedisCommands = server.connect(),
    options: Pattern.RedisIdempotencyKeyOptions = {},
  ): Promise<Pattern.RedisIdempotencyKeys<object>> {
    const { RedisIdempotencyKeys } = await patternOf<typeof Pattern>(version, 'idempotency-key-redis');
    const pay = async (): Promise<Pattern.Answer> => {
      const charge = ++charges;
      if (charge === 1) await firstCharge;
      return receipt(charge);
    };
    const keys = new RedisIdempotencyKeys(redis, pay, options);
    if (version === 'current') return keys;
    // Callers of earlier releases omit the account instead of passing null.
    const answer = keys.answer.bind(keys);
    return Object.assign(keys, {
      answer: (key, request, { account }) => answer(key, request, { account: account ?? undefined }),
    });
  }

  const clients: Record<string, () => AnyRedis> = {
    'standalone Redis': () => server.connect(),
    'standalone Redis with keyPrefix': () => server.connect({ keyPrefix: 'app:' }),
    'Redis Cluster': () => cluster.connect(),
    'Redis Cluster with keyPrefix': () => cluster.connect({ keyPrefix: 'app:' }),
  };
  for (const [where, connect] of Object.entries(clients)) {
    it(`rejects a retry of what 70e1d91 stored on ${where}, and replays it after the migration`, async () => {
      const [old, current] = [await service('70e1d91', connect()), await service('current', connect())];
      const keys = ['a', 'b', 'c'];
      for (const key of keys) {
        await old.answer(key, payment, shared);
        assert.equal((await current.answer(key, payment, shared)).body.code, 'owner-unknown');
      }
      assert.deepEqual(await migrateRedisKeys(connect()), { counters: 0, messages: 0, entries: 3 });
      assert.equal((await migrateRedisKeys(connect())).entries, 0);
      for (const [i, key] of keys.entries())
        assert.deepEqual(await current.answer(key, payment, shared), receipt(i + 1));
      assert.equal((await current.answer('a', { amount: 6 }, shared)).status, 422);
      assert.equal(charges, 3);
      const ttl = await connect().pttl('idempotency:["","a"]');
      assert.ok(ttl > 80_000_000 && ttl <= 86_400_000);
    });

    for (const [from, to] of [
      ['a46d6ca0', 'current'],
      ['current', 'a46d6ca0'],
    ] as const) {
      it(`${to} honors the claim and the response of ${from} on ${where}`, async () => {
        const [first, second] = [await service(from, connect()), await service(to, connect())];
        const finish = Promise.withResolvers<void>();
        firstCharge = finish.promise;
        const running = first.answer('k1', payment, shared);
        await until('the charge has started', () => charges);
        assert.equal((await second.answer('k1', payment, shared)).status, 409);
        finish.resolve();
        await running;
        for (const retry of await Promise.all([1, 2, 3].map(() => second.answer('k1', payment, shared)))) {
          assert.deepEqual(retry, receipt(1));
        }
        assert.equal((await second.answer('k1', { amount: 6 }, shared)).status, 422);
        assert.equal(charges, 1);
      });
    }
  }

  it("replays what 668af96d stored with legacyKeys 'write', and rejects that mode", async () => {
    const options = { legacyKeys: 'write' } as never;
    await (await service('668af96d', undefined, options)).answer('k1', payment, shared);
    assert.deepEqual(await (await service('current')).answer('k1', payment, shared), receipt(1));
    await assert.rejects(service('current', undefined, options), /legacyKeys must be.*migrateRedisKeys/);
  });

  it('keeps the current entry and charges neither request again when both names have one', async () => {
    await (await service('70e1d91')).answer('k1', payment, shared);
    await (await service('a46d6ca0')).answer('k1', { amount: 6 }, shared);
    await migrateRedisKeys(server.connect());
    const current = await service('current');
    assert.deepEqual(await current.answer('k1', { amount: 6 }, shared), receipt(2));
    assert.equal((await current.answer('k1', payment, shared)).status, 422);
    assert.equal((await current.answer('k1', payment, { account: 'ann' })).status, 409);
    assert.equal(charges, 2);
  });

  it('migrates any response, and ignores any truncated one', async () => {
    const redis = server.connect();
    const old = await patternOf<typeof Pattern>('70e1d91', 'idempotency-key-redis');
    const current = await service('current', redis);
    const property = fc.asyncProperty(fc.json({ stringUnit: 'binary' }), fc.nat(), async (json, cut) => {
      const [key, stored] = [randomUUID(), { body: JSON.parse(json), status: 200 }];
      await new old.RedisIdempotencyKeys(redis, async () => stored).answer(key, payment);
      const value = String(await redis.get(key));
      await redis.set('truncated', value.slice(0, cut % value.length), 'EX', 600);
      assert.equal((await migrateRedisKeys(redis)).entries, 1);
      assert.deepEqual(await current.answer(key, payment, shared), stored);
      await redis.flushall();
    });
    await fc.assert(property, { seed: 1, numRuns: 50 });
  });

  it('takes over after a claim of 70e1d91 expires', async () => {
    firstCharge = new Promise(() => {});
    void (await service('70e1d91')).answer('k1', payment, shared);
    await until('the charge has started', () => charges);
    const current = await service('current');
    assert.equal((await current.answer('k1', payment, shared)).status, 409);
    await server.connect().pexpire('k1', 0);
    assert.deepEqual(await current.answer('k1', payment, shared), receipt(2));
  });

  it('keeps the key names and values of a46d6ca0, and writes no raw key', async () => {
    const redis = server.connect();
    const names = ['idempotency:["","k1"]', 'pay:["ann","k1"]'];
    const values: unknown[] = [];
    for (const version of ['a46d6ca0', 'current'] as const) {
      charges = 0;
      await (await service(version)).answer('k1', payment, shared);
      await (await service(version, redis, { prefix: 'pay:' })).answer('k1', payment, { account: 'ann' });
      assert.deepEqual((await redis.keys('*')).sort(), names);
      values.push(await redis.mget(names));
      await redis.del(names);
    }
    assert.deepEqual(values[1], values[0]);
  });

  it('ignores and preserves unrelated keys', async () => {
    const redis = server.connect();
    const start = `{"fingerprint":"${'a'.repeat(64)}"`;
    const values = [
      'text',
      '',
      'null',
      `${start}}`,
      `${start},"answer":1}`,
      `${start},"answer":{"status":`,
      `${start},"claim":"admin"}`,
      `${start},"answer":{"status":200},"owner":"ann"}`,
    ];
    for (const [index, value] of values.entries()) await redis.set(`string-${index}`, value, 'EX', 600);
    await redis.set('permanent', `${start},"answer":{"status":200}}`);
    await redis.hset('hash', 'field', 'value');
    await redis.expire('hash', 600);
    const current = await service('current', redis);
    assert.equal((await migrateRedisKeys(redis)).entries, 0);
    for (const [index, key] of (await redis.keys('*')).entries()) {
      const state = (): Promise<unknown> => Promise.all([redis.dumpBuffer(key), redis.pexpiretime(key)]);
      const before = await state();
      assert.deepEqual(await current.answer(key, payment, shared), receipt(index + 1), key);
      assert.deepEqual(await current.answer(key, payment, shared), receipt(index + 1), key);
      assert.deepEqual(await state(), before, key);
    }
  });

  it('does not cross scopes when a key looks like a scoped name', async () => {
    const redis = server.connect();
    const current = await service('current', redis);
    await current.answer('k1', payment, { account: 'ann' });
    await (await service('current', redis, { prefix: 'pay:' })).answer('k1', payment, { account: 'ann' });
    assert.equal((await migrateRedisKeys(redis)).entries, 0);
    assert.deepEqual(await current.answer('idempotency:["ann","k1"]', payment, shared), receipt(3));
    assert.equal((await current.answer('pay:["ann","k1"]', payment, shared)).status, 409);
    await current.answer('pay:["bob","k1"]', payment, shared);
    assert.equal(await redis.exists('pay:["bob","k1"]'), 0);
  });
  it('does not charge again for a raw key that looks like a scoped name', async () => {
    await (await service('70e1d91')).answer('["ann","k1"]', payment, shared);
    assert.equal((await (await service('current')).answer('["ann","k1"]', payment, shared)).status, 409);
    assert.equal(charges, 1);
  });

  for (const version of [...releases, 'current'] as const) {
    it(`neither repeats nor replays for an account what ${version} stored without one`, async () => {
      await (await service(version, cluster.connect())).answer('k1', payment, shared);
      const current = await service('current', cluster.connect());
      for (const account of ['ann', 'bob', 'ann']) {
        const { status, body } = await current.answer('k1', payment, { account });
        assert.deepEqual([status, body.code], [409, 'owner-unknown']);
      }
      assert.deepEqual(await current.answer('k1', { amount: 6 }, { account: 'bob' }), receipt(2));
      await migrateRedisKeys(cluster.connect());
      assert.deepEqual(await current.answer('k1', payment, shared), receipt(1));
    });
  }

  it('replays what a46d6ca0 stored for a numeric account, but only for that account', async () => {
    await (await service('a46d6ca0')).answer('k1', payment, { account: 42 });
    const current = await service('current');
    assert.deepEqual(await current.answer('k1', payment, { account: 42 }), receipt(1));
    assert.equal((await current.answer('idempotency:[42,"k1"]', payment, shared)).status, 409);
  });

  it('does not look for raw keys for a custom prefix, or in ignore mode', async () => {
    await (await service('70e1d91')).answer('k1', payment, shared);
    assert.deepEqual(
      await (await service('current', undefined, { prefix: 'pay:' })).answer('k1', payment, shared),
      receipt(2),
    );
    assert.deepEqual(
      await (await service('current', undefined, { legacyKeys: 'ignore' })).answer('k1', payment, shared),
      receipt(3),
    );
  });

  it('works for a user whose ACL allows only the prefix', async () => {
    const user = { username: 'payments', password: randomUUID() };
    await server.connect().acl('SETUSER', user.username, 'on', `>${user.password}`, '~idempotency:*', '+@all');
    assert.deepEqual(await (await service('current', server.connect(user))).answer('k1', payment, shared), receipt(1));
  });

  it('does not charge when the raw key cannot be read', async () => {
    const [redis, closed] = [server.connect(), server.connect()];
    await closed.quit();
    const current = await service('current', {
      set: (...args) => redis.set(...args),
      get: (key) => redis.get(key),
      eval: (script, count, ...args) => (args[0] === 'k1' ? closed : redis).eval(script, count, ...args),
    });
    await assert.rejects(current.answer('k1', payment, shared), /Connection is closed/);
    assert.deepEqual([charges, await redis.keys('*')], [0, []]);
  });
});
