/** A payment that an earlier release processed is not processed again. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fc from 'fast-check';
import type * as Pattern from '../../../../src/patterns/idempotency-key-redis.ts';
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
    for (const [from, to, options] of [
      ['70e1d91', 'current', {}],
      ['a46d6ca0', 'current', {}],
      ['current', 'a46d6ca0', {}],
      ['current', '70e1d91', { legacyKeys: 'write' }],
      ['70e1d91', 'current', { legacyKeys: 'write' }],
    ] as const) {
      it(`${to} honors the claim and the response of ${from} on ${where}, with ${JSON.stringify(options)}`, async () => {
        const [first, second] = [await service(from, connect(), options), await service(to, connect(), options)];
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

  for (const outcome of ['no-effect', receipt(7)] as const) {
    it(`all versions reject retries until an unknown outcome is resolved as ${JSON.stringify(outcome)}`, async () => {
      const redis = cluster.connect();
      const { RedisIdempotencyKeys } = await patternOf<typeof Pattern>('current', 'idempotency-key-redis');
      const writer = new RedisIdempotencyKeys(redis, () => Promise.reject(new Error('lost')), { legacyKeys: 'write' });
      await assert.rejects(writer.answer('k1', payment, shared), /lost/);
      const rolling = await service('current', redis, { legacyKeys: 'write' });
      const all = [rolling, ...(await Promise.all(releases.map((release) => service(release, redis))))];
      for (const one of all) assert.equal((await one.answer('k1', payment, shared)).status, 500);
      assert.equal(await (await service('current', redis)).resolve('k1', outcome, shared), true);
      for (const one of all) {
        assert.deepEqual(await one.answer('k1', payment, shared), outcome === 'no-effect' ? receipt(1) : outcome);
      }
    });
  }

  it('charges once when all versions race in write mode', async () => {
    for (const old of releases) {
      const options = { legacyKeys: 'write' } as const;
      const all = await Promise.all(
        (['current', old, 'current'] as const).map((one) => service(one, undefined, options)),
      );
      for (let key = 0; key < 20; key += 1)
        await Promise.all(all.map((one) => one.answer(`${old}-${key}`, payment, shared)));
    }
    assert.equal(charges, 40);
  });

  it('returns the matching response when both layouts have the key', async () => {
    const [oldest, previous, current] = [await service('70e1d91'), await service('a46d6ca0'), await service('current')];
    await oldest.answer('k1', payment, shared);
    await previous.answer('k1', { amount: 6 }, shared);
    assert.deepEqual(await current.answer('k1', payment, shared), receipt(1));
    assert.deepEqual(await current.answer('k1', { amount: 6 }, shared), receipt(2));
    assert.equal((await current.answer('k1', { amount: 7 }, shared)).status, 422);
    await oldest.answer('k2', payment, shared);
    await previous.answer('k2', payment, shared);
    assert.deepEqual(await current.answer('k2', payment, shared), receipt(4));
  });

  it('replays any legacy response, and ignores any truncated one', async () => {
    const redis = server.connect();
    const old = await patternOf<typeof Pattern>('70e1d91', 'idempotency-key-redis');
    const current = await service('current', redis);
    const property = fc.asyncProperty(fc.json({ stringUnit: 'binary' }), fc.nat(), async (json, cut) => {
      const [key, stored] = [randomUUID(), { body: JSON.parse(json), status: 200 }];
      await new old.RedisIdempotencyKeys(redis, async () => stored).answer(key, payment);
      assert.deepEqual(await current.answer(key, payment, shared), stored);
      const value = String(await redis.get(key));
      await redis.set(key, value.slice(0, cut % value.length), 'KEEPTTL');
      assert.equal((await current.answer(key, payment, shared)).status, 201);
    });
    await fc.assert(property, { seed: 1, numRuns: 50 });
  });

  it('takes over after a legacy claim expires', async () => {
    firstCharge = new Promise(() => {});
    void (await service('70e1d91')).answer('k1', payment, shared);
    await until('the charge has started', () => charges);
    const current = await service('current');
    assert.equal((await current.answer('k1', payment, shared)).status, 409);
    await server.connect().pexpire('k1', 0);
    assert.deepEqual(await current.answer('k1', payment, shared), receipt(2));
  });

  it('keeps the key names and values of a46d6ca0, and writes no raw key by default', async () => {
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

  for (const legacyKeys of ['read', 'write'] as const) {
    it(`ignores and preserves unrelated keys in ${legacyKeys} mode`, async () => {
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
      const current = await service('current', redis, { legacyKeys });
      for (const [index, key] of (await redis.keys('*')).entries()) {
        const state = (): Promise<unknown> => Promise.all([redis.dumpBuffer(key), redis.pexpiretime(key)]);
        const before = await state();
        assert.deepEqual(await current.answer(key, payment, shared), receipt(index + 1), key);
        assert.deepEqual(await current.answer(key, payment, shared), receipt(index + 1), key);
        assert.deepEqual(await state(), before, key);
      }
    });

    it(`does not cross scopes when a key looks like a scoped name, in ${legacyKeys} mode`, async () => {
      const redis = server.connect();
      const current = await service('current', redis, { legacyKeys });
      await current.answer('k1', payment, { account: 'ann' });
      await (await service('current', redis, { prefix: 'pay:' })).answer('k1', payment, { account: 'ann' });
      assert.deepEqual(await current.answer('idempotency:["ann","k1"]', payment, shared), receipt(3));
      assert.equal((await current.answer('pay:["ann","k1"]', payment, shared)).status, 409);
      await current.answer('pay:["bob","k1"]', payment, shared);
      assert.equal(await redis.exists('pay:["bob","k1"]'), 0);
    });
  }

  it('does not charge again for a legacy key that looks like a scoped name', async () => {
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
      assert.deepEqual(await current.answer('k1', payment, shared), receipt(1));
    });
  }

  it('replays what a46d6ca0 stored for a numeric account, but only for that account', async () => {
    await (await service('a46d6ca0')).answer('k1', payment, { account: 42 });
    const current = await service('current');
    assert.deepEqual(await current.answer('k1', payment, { account: 42 }), receipt(1));
    assert.equal((await current.answer('idempotency:[42,"k1"]', payment, shared)).status, 409);
  });

  it('does not use legacy entries for a custom prefix, or in ignore mode', async () => {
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

  it('does not charge when the legacy entry cannot be read', async () => {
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
