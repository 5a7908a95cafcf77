/** What idempotency keys in a Redis handle, each on the pattern and on twins that do not; and what they lose. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type {
  Answer,
  RedisIdempotencyKeyOptions,
  RedisIdempotencyKeys,
} from '../../../src/patterns/idempotency-key-redis.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { type Fate, Mortal } from './crashable-process.ts';

type Pattern = typeof import('../../../src/patterns/idempotency-key-redis.ts');

interface Payment {
  readonly customer: string;
  readonly amount: number;
}

const file = join(import.meta.dirname, '../../../src/patterns/idempotency-key-redis.ts');
const place = processesRuntime();
const payment: Payment = { customer: 'ann', amount: 25 };
/** Longest wait for what must not take long, ms. */
const soon = 5000;

let servers: { postgres: ServerNode; redis: ServerNode };
let started: Mortal[] = [];
/** The test's own process, which nothing befalls. */
let own: Mortal;

async function start(fate?: Fate): Promise<Mortal> {
  const mortal = await Mortal.start({ postgres: servers.postgres.endpoint, redis: servers.redis.endpoint }, fate);
  started.push(mortal);
  return mortal;
}

function keysOf(
  { RedisIdempotencyKeys }: Pattern,
  { redis, database }: Mortal,
  options: RedisIdempotencyKeyOptions = {},
): RedisIdempotencyKeys<Payment> {
  const charge = async ({ customer, amount }: Payment): Promise<Answer> => {
    const { rows } = await database.query<{ id: string }>(
      'INSERT INTO charge (customer, amount) VALUES ($1, $2) RETURNING id',
      [customer, amount],
    );
    return { status: 201, body: { customer, charge: rows[0]?.id, amount } };
  };
  return new RedisIdempotencyKeys(redis, charge, options);
}

async function charges(): Promise<number> {
  return (await own.database.query('SELECT FROM charge')).rowCount;
}

/** The first answer that is not 'in progress', and when it came, ms from now. @throws AssertionError when there is none soon */
async function insist(keys: RedisIdempotencyKeys<Payment>): Promise<{ answer: Answer; after: number }> {
  const began = performance.now();
  for (;;) {
    const answer = await keys.answer('k', payment);
    const after = performance.now() - began;
    if (answer.status !== 409) return { answer, after };
    if (after > soon) assert.fail(`still in progress after ${soon} ms`);
    await pause(5);
  }
}

/** Has a process ask that is killed at a place. */
async function killedAt(pattern: Pattern, where: string, options: RedisIdempotencyKeyOptions): Promise<void> {
  const mortal = await start({
    at(at) {
      if (at.startsWith(where)) mortal.die();
      return undefined;
    },
  });
  const asked = keysOf(pattern, mortal, options).answer('k', payment);
  asked.catch(() => {});
  await mortal.died;
}

interface Case {
  readonly name: string;
  /** Each a twin. */
  readonly bugs: readonly (readonly Bug[])[];
  run(pattern: Pattern): Promise<void>;
}

const claiming = "if ((await this.#redis.set(name, claim, 'PX', this.#lease, 'NX')) === 'OK') return claim;";
/** What a key of a request is named in Redis. */
const inRedis = 'idempotency:["","k"]';

const cases: readonly Case[] = [
  {
    name: 'does once what 50 ask for at once at five instances; the others are told that it is in progress, or the answer',
    bugs: [
      [
        [
          claiming,
          `const there = await this.#redis.get(name);
    if (there === null) await this.#redis.set(name, claim, 'PX', this.#lease, 'NX');
    if (there === null) return claim;`,
        ],
      ],
    ],
    async run(pattern) {
      const instances = await Promise.all([1, 2, 3, 4, 5].map(() => start()));
      const all = await Promise.all(
        instances.flatMap((instance) =>
          Array.from({ length: 10 }, () => keysOf(pattern, instance).answer('k', payment)),
        ),
      ).catch((error: Error) => assert.fail(error.message));
      assert.equal(await charges(), 1);
      assert.equal(new Set(all.filter(({ status }) => status !== 409).map((one) => JSON.stringify(one))).size, 1);
    },
  },
  {
    name: 'refuses another request with the same key, and only another',
    bugs: [
      [['(entry) => entry.fingerprint === fingerprint', '() => true']],
      [['.sort(([a], [b]) => (a < b ? -1 : 1))', '']],
    ],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      const first = await keys.answer('k', payment);
      assert.equal((await keys.answer('k', { ...payment, amount: 50 })).status, 422);
      assert.deepEqual(await keys.answer('k', { amount: 25, customer: 'ann' }), first);
      assert.equal(await charges(), 1);
    },
  },
  {
    name: 'refuses a request without a key, or with one that is too long',
    bugs: [[["typeof key !== 'string' || ", '']], [["key === '' || ", '']], [[' || key.length > longest', '']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      for (const key of [undefined, '', 'k'.repeat(256)]) {
        const answer = await keys.answer(key, payment).catch((error: Error) => assert.fail(error.message));
        assert.equal(answer.status, 400, key);
      }
      assert.equal(await charges(), 0);
    },
  },
  {
    name: 'takes over from one that was killed before the effect when its lease is over, and no sooner',
    bugs: [
      [["'PX', this.#lease, 'NX'", "'PX', 86_400_000, 'NX'"]],
      [['?? inProgress', "?? { status: 500, body: 'it failed' }"]],
    ],
    async run(pattern) {
      const lease = 300;
      await killedAt(pattern, 'before INSERT INTO charge', { lease });
      const left = await own.redis.pttl(inRedis);
      const { answer, after } = await insist(keysOf(pattern, own, { lease }));
      assert.equal(answer.status, 201);
      // Redis counts in its own milliseconds.
      assert.ok(after >= left - 2, `${after} ms, and ${left} ms were left`);
      assert.equal(await charges(), 1);
    },
  },
  {
    name: 'does not put its answer in the place of another claim when its lease is over',
    bugs: [[['value == ARGV[1]', 'true']]],
    async run(pattern) {
      const [there, go] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      let frozen = false;
      const slow = await start({
        at(at) {
          // A frozen process sends no renewals either.
          frozen ||= at.startsWith('after INSERT INTO charge');
          if (!frozen) return undefined;
          there.resolve();
          return go.promise;
        },
      });
      const late = keysOf(pattern, slow, { lease: 100 }).answer('k', payment);
      await there.promise;
      const { answer } = await insist(keysOf(pattern, own, { lease: soon }));
      go.resolve();
      await assert.rejects(late, pattern.ClaimLost);
      assert.deepEqual(await keysOf(pattern, own).answer('k', payment), answer);
    },
  },
  {
    name: 'does not read or write what is not its own, whatever a request calls its key',
    bugs: [[['this.#answer(name,', 'this.#answer(key,']]],
    async run(pattern) {
      await own.redis.set('k', JSON.stringify({ fingerprint: 'a secret' }));
      const { status } = await keysOf(pattern, own).answer('k', payment);
      assert.equal(status, 201);
    },
  },
  {
    name: 'gives nobody the answer of another account',
    bugs: [[['JSON.stringify([account, key])', 'key']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      const ann = await keys.answer('k', payment, { account: 'ann' });
      const bob = await keys.answer('k', payment, { account: 'bob' });
      assert.notDeepEqual(bob, ann);
      assert.deepEqual(await keys.answer('k', payment, { account: 'ann' }), ann);
    },
  },
  {
    name: 'keeps the answer for longer than the claim',
    bugs: [[['entry, this.#keep', 'entry, this.#lease']]],
    async run(pattern) {
      await keysOf(pattern, own, { lease: 1000, keep: 60_000 }).answer('k', payment);
      const left = await own.redis.pttl(inRedis);
      assert.ok(left > 1000 && left <= 60_000, `${left} ms`);
    },
  },
];

describe('idempotency keys in a Redis', function () {
  this.timeout(60_000);

  before(async () => {
    const [postgres, redis] = await Promise.all([
      place.runtime.start(uniqueId('postgres'), 'postgres', startOptions()),
      place.runtime.start(uniqueId('redis'), 'redis', startOptions()),
    ]);
    servers = { postgres, redis };
  });
  after(() => place.close());
  beforeEach(async () => {
    const table = `CREATE TABLE charge (
      id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer text NOT NULL, amount int NOT NULL);`;
    await adminOf('postgres').fill?.(servers.postgres.endpoint, table);
    own = await start();
  });
  afterEach(async () => {
    for (const mortal of started) mortal.die();
    started = [];
    await adminOf('postgres').reset(servers.postgres.endpoint);
    await adminOf('redis').reset(servers.redis.endpoint);
  });

  for (const { name, bugs, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/idempotency-key-redis.ts')));
    for (const [i, bug] of bugs.entries()) {
      itOnMutant(`${name}: its twin ${bugs.length > 1 ? `${i + 1} ` : ''}does not`, async () => {
        await assert.rejects(run(await mutantOf<Pattern>(file, bug)), assert.AssertionError);
      });
    }
  }

  // What it says of itself that it does not promise is so, or nobody would need the other pattern.
  it('has the effect twice when an instance is killed after it, and when Redis loses the key', async () => {
    const pattern = await import('../../../src/patterns/idempotency-key-redis.ts');
    const lease = 200;
    await killedAt(pattern, 'after INSERT INTO charge', { lease });
    const { answer } = await insist(keysOf(pattern, own, { lease }));
    assert.equal(answer.status, 201);
    assert.equal(await charges(), 2);
    await own.redis.flushall();
    await keysOf(pattern, own).answer('k', payment);
    assert.equal(await charges(), 3);
  });
});
