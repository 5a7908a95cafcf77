/**
 * Tests idempotency keys in Redis, including their known limitations. Each test case must pass against the real
 * implementation and fail against one or more mutants (copies with deliberate bugs).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type {
  Answer,
  RedisIdempotencyKeyOptions,
  RedisIdempotencyKeys,
} from '../../../src/patterns/idempotency-key-redis.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { type Fate, Mortal } from './crashable-process.ts';

const shared = { account: null };
type Pattern = typeof import('../../../src/patterns/idempotency-key-redis.ts');

interface Payment {
  readonly customer: string;
  readonly amount: number;
}

const file = join(import.meta.dirname, '../../../src/patterns/idempotency-key-redis.ts');
const place = processesRuntime();
const payment: Payment = { customer: 'ann', amount: 25 };
/** Timeout in milliseconds for operations that should finish quickly. */
const timeoutMs = 5000;

let servers: { postgres: ServerNode; redis: ServerNode };
let started: Mortal[] = [];
/** A simulated process for test setup and assertions. No faults are injected into this process. */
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

/**
 * Retries until the response is no longer "in progress". Returns that response and the elapsed time in milliseconds.
 * @throws AssertionError if the request is still in progress after the timeout.
 */
async function retryUntilDone(keys: RedisIdempotencyKeys<Payment>): Promise<{ answer: Answer; after: number }> {
  const began = performance.now();
  for (;;) {
    const answer = await keys.answer('k', payment, shared);
    const after = performance.now() - began;
    if (answer.status !== 409) return { answer, after };
    if (after > timeoutMs) assert.fail(`still in progress after ${timeoutMs} ms`);
    await pause(5);
  }
}

/** Handles a request in a new process, and kills that process at the given boundary. */
async function killedAt(pattern: Pattern, where: string, options: RedisIdempotencyKeyOptions): Promise<void> {
  const mortal = await start({
    at(at) {
      if (at.startsWith(where)) mortal.die();
      return undefined;
    },
  });
  const asked = keysOf(pattern, mortal, options).answer('k', payment, shared);
  asked.catch(() => {});
  await mortal.died;
}

interface Case {
  readonly name: string;
  /** The mutants that this test case must detect. Each inner array lists the source edits for one mutant. */
  readonly bugs: readonly (readonly Bug[])[];
  run(pattern: Pattern): Promise<void>;
}

const claiming = "if ((await this.#redis.set(name, claim, 'PX', this.#lease, 'NX')) === 'OK') return claim;";
/** The Redis key that stores the idempotency key 'k'. */
const inRedis = 'idempotency:["","k"]';

const cases: readonly Case[] = [
  {
    name: 'runs the effect once for 50 concurrent requests on five instances, and returns 409 or the same response',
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
          Array.from({ length: 10 }, () => keysOf(pattern, instance).answer('k', payment, shared)),
        ),
      ).catch((error: Error) => assert.fail(error.message));
      assert.equal(await charges(), 1);
      assert.equal(new Set(all.filter(({ status }) => status !== 409).map((one) => JSON.stringify(one))).size, 1);
    },
  },
  {
    name: 'rejects a different request with the same key, but ignores field order',
    bugs: [[['entry.fingerprint !== fingerprint', 'false']], [['.sort(([a], [b]) => (a < b ? -1 : 1))', '']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      const first = await keys.answer('k', payment, shared);
      assert.equal((await keys.answer('k', { ...payment, amount: 50 }, shared)).status, 422);
      assert.deepEqual(await keys.answer('k', { amount: 25, customer: 'ann' }, shared), first);
      assert.equal(await charges(), 1);
    },
  },
  {
    name: 'rejects a request whose key is missing or too long',
    bugs: [[["typeof key !== 'string' || ", '']], [["key === '' || ", '']], [[' || key.length > longest', '']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      for (const key of [undefined, '', 'k'.repeat(256)]) {
        const answer = await keys.answer(key, payment, shared).catch((error: Error) => assert.fail(error.message));
        assert.equal(answer.status, 400, key);
      }
      assert.equal(await charges(), 0);
    },
  },
  {
    name: 'takes over from an instance that crashed before the effect, but only after its lease expires',
    bugs: [[["'PX', this.#lease, 'NX'", "'PX', 86_400_000, 'NX'"]], [['?? refusal(409', '?? refusal(500']]],
    async run(pattern) {
      const lease = 300;
      await killedAt(pattern, 'before INSERT INTO charge', { lease });
      const left = await own.redis.pttl(inRedis);
      const { answer, after } = await retryUntilDone(keysOf(pattern, own, { lease }));
      assert.equal(answer.status, 201);
      // Allow for rounding, because Redis measures whole milliseconds on its own clock.
      assert.ok(after >= left - 2, `took over after ${after} ms, but the lease had ${left} ms left`);
      assert.equal(await charges(), 1);
    },
  },
  {
    name: "does not overwrite another instance's entry after its own lease has expired",
    bugs: [[['value == ARGV[1]', 'true']]],
    async run(pattern) {
      const [there, go] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      let frozen = false;
      const slow = await start({
        at(at) {
          // Once the process is frozen, block all of its commands, including lease renewals.
          frozen ||= at.startsWith('after INSERT INTO charge');
          if (!frozen) return undefined;
          there.resolve();
          return go.promise;
        },
      });
      const late = keysOf(pattern, slow, { lease: 100 }).answer('k', payment, shared);
      await there.promise;
      const { answer } = await retryUntilDone(keysOf(pattern, own, { lease: timeoutMs }));
      go.resolve();
      await assert.rejects(late, pattern.ClaimLost);
      assert.deepEqual(await keysOf(pattern, own).answer('k', payment, shared), answer);
    },
  },
  {
    name: 'does not touch an unrelated Redis key with the same name as the idempotency key',
    bugs: [[['this.#claim(name, claim)', 'this.#claim(key, claim)']]],
    async run(pattern) {
      await own.redis.set('k', JSON.stringify({ fingerprint: 'a secret' }));
      const { status } = await keysOf(pattern, own).answer('k', payment, shared);
      assert.equal(status, 201);
    },
  },
  {
    name: "never returns another account's response",
    bugs: [[["JSON.stringify([account ?? '', key])", 'key']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      const ann = await keys.answer('k', payment, { account: 'ann' });
      const bob = await keys.answer('k', payment, { account: 'bob' });
      assert.notDeepEqual(bob, ann);
      assert.deepEqual(await keys.answer('k', payment, { account: 'ann' }), ann);
    },
  },
  {
    name: 'keeps the response for longer than the claim',
    bugs: [[['entry, this.#keep', 'entry, this.#lease']]],
    async run(pattern) {
      await keysOf(pattern, own, { lease: 1000, keep: 60_000 }).answer('k', payment, shared);
      const left = await own.redis.pttl(inRedis);
      assert.ok(left > 1000 && left <= 60_000, `${left} ms`);
    },
  },
];

describe('idempotency keys in Redis', function () {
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
      itOnMutant(`${name} (detects ${bugs.length > 1 ? `mutant ${i + 1}` : 'the mutant'})`, async () => {
        await assert.rejects(run(await mutantOf<Pattern>(file, bug)), assert.AssertionError);
      });
    }
  }

  // This test confirms the pattern's documented limitations. Storing idempotency keys in Postgres avoids these
  // limitations.
  it('repeats the effect when an instance crashes after applying it, or when Redis loses the key', async () => {
    const pattern = await import('../../../src/patterns/idempotency-key-redis.ts');
    const lease = 200;
    await killedAt(pattern, 'after INSERT INTO charge', { lease });
    const { answer } = await retryUntilDone(keysOf(pattern, own, { lease }));
    assert.equal(answer.status, 201);
    assert.equal(await charges(), 2);
    await own.redis.flushall();
    await keysOf(pattern, own).answer('k', payment, shared);
    assert.equal(await charges(), 3);
  });
});
