/**
 * Tests idempotency keys in Postgres. Each test case must pass against the real implementation and fail against one or
 * more mutants (copies with deliberate bugs).
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import pg from 'pg';
import type {
  Answer,
  Effect,
  IdempotencyKeyOptions,
  IdempotencyKeys,
  Session,
} from '../../../src/patterns/idempotency-key.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { type Fate, Mortal } from './crashable-process.ts';
import { keyed } from './keyed-effect.ts';

const shared = { account: null };
type Pattern = typeof import('../../../src/patterns/idempotency-key.ts');

interface Payment {
  readonly customer: string;
  readonly amount: number;
}

const file = join(import.meta.dirname, '../../../src/patterns/idempotency-key.ts');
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

/** Charges a payment. The response's fields are deliberately in an order that `jsonb` would not preserve. */
const charge: Effect<Payment> = async (session, { customer, amount }) => {
  const { rows } = await session.query<{ id: string }>(
    'INSERT INTO charge (customer, amount) VALUES ($1, $2) RETURNING id',
    [customer, amount],
  );
  return { status: 201, body: { customer, charge: rows[0]?.id, amount } };
};

function keysOf(
  { IdempotencyKeys }: Pattern,
  { database }: Mortal,
  options: IdempotencyKeyOptions = {},
  effect = charge,
): IdempotencyKeys<Payment> {
  return new IdempotencyKeys(database, effect, options);
}

async function charges(): Promise<number> {
  return (await own.database.query('SELECT FROM charge')).rowCount;
}

/**
 * Waits for a response.
 * @throws AssertionError if the request fails or times out.
 */
async function answered(answer: Promise<Answer>): Promise<Answer> {
  const late = new AbortController();
  const limit = pause(timeoutMs, undefined, { signal: late.signal }).then(() =>
    assert.fail(`no response within ${timeoutMs} ms`),
  );
  try {
    return await Promise.race([answer.catch((error: Error) => assert.fail(error.message)), limit]);
  } finally {
    late.abort();
    limit.catch(() => {});
  }
}

/** Starts a process that pauses at the given boundary until `letGo` is called. */
async function pausedAt(where: string): Promise<{ mortal: Mortal; there: Promise<void>; letGo(): void }> {
  const [there, go] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const mortal = await start({
    at(at) {
      if (!at.startsWith(where)) return undefined;
      there.resolve();
      return go.promise;
    },
  });
  return { mortal, there: there.promise, letGo: go.resolve };
}

interface Case {
  readonly name: string;
  /** The mutants that this test case must detect. Each inner array lists the source edits for one mutant. */
  readonly bugs: readonly (readonly Bug[])[];
  run(pattern: Pattern): Promise<void>;
}

const limit = (name: string, number: string): string => `set_config('${name}', ${number}, true)`;
const noLimit = (name: string, number: string): string =>
  `set_config('${name}', CASE ${number} WHEN '' THEN '' ELSE '0' END, true)`;

const cases: readonly Case[] = [
  {
    name: 'runs the effect once on five instances with `answerByRow`, and replays the response after the money is spent',
    bugs: [[['(await before().catch(() => undefined)) ?? ', '']], [['answer.status < 400', 'true']]],
    async run({ answerByRow }) {
      const instances = await Promise.all([1, 2, 3, 4, 5].map(() => start()));
      const table = keyed(charge);
      const all = await Promise.all(
        instances.map(({ database }) => answered(answerByRow(database, table, { key: 'k', account: null }, payment))),
      );
      const spent = { ...table, write: async () => ({ status: 402, body: null }) };
      all.push(await answerByRow(own.database, spent, { key: 'k', account: null }, payment));
      assert.equal(all[0]?.status, 201);
      assert.equal(new Set(all.map((answer) => JSON.stringify(answer))).size, 1);
      assert.equal((await answerByRow(own.database, spent, { key: 'k', account: 'bob' }, payment)).status, 409);
      assert.equal(
        (await answerByRow(own.database, spent, { key: 'k', account: 'bob' }, { ...payment, amount: 1 })).status,
        402,
      );
      assert.equal(
        (await answerByRow(own.database, table, { key: 'k', account: null }, { ...payment, amount: 1 })).status,
        422,
      );
      assert.equal(await charges(), 1);
    },
  },
  {
    name: 'runs the effect once for 50 concurrent requests on five instances, and returns the same response to all',
    bugs: [
      [['ON CONFLICT (key) DO NOTHING', 'ON CONFLICT (key) DO UPDATE SET fingerprint = EXCLUDED.fingerprint']],
      [['if (rowCount === 0)', 'if (false)']],
    ],
    async run(pattern) {
      const instances = await Promise.all([1, 2, 3, 4, 5].map(() => start()));
      const all = await Promise.all(
        instances.flatMap((instance) =>
          Array.from({ length: 10 }, () =>
            answered(keysOf(pattern, instance, { wait: timeoutMs }).answer('k', payment, shared)),
          ),
        ),
      );
      assert.equal(await charges(), 1);
      assert.equal(new Set(all.map((answer) => JSON.stringify(answer))).size, 1);
      assert.equal(all[0]?.status, 201);
    },
  },
  {
    name: 'replays the first response when the session is a plain pg.Client',
    bugs: [
      [
        [
          'const { rows } = await session.query<Answered>',
          'const { query } = session;\n  const { rows } = await query<Answered>',
        ],
      ],
    ],
    async run(pattern) {
      const client = new pg.Client({ ...servers.postgres.endpoint });
      await client.connect();
      try {
        const database = {
          query: own.database.query,
          async transaction<T>(work: (session: Session) => Promise<T>): Promise<T> {
            await client.query('BEGIN');
            const made = await work(client as unknown as Session);
            await client.query('COMMIT');
            return made;
          },
        };
        const keys = new pattern.IdempotencyKeys(database, charge);
        const first = await keys.answer('k', payment, shared);
        const again = await keys.answer('k', payment, shared).catch((error: Error) => assert.fail(error.message));
        assert.deepEqual(again, first);
      } finally {
        await client.end();
      }
    },
  },
  {
    name: "never returns another account's response",
    bugs: [[['JSON.stringify([account, key])', 'key']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      const ann = await keys.answer('k', payment, { account: 'ann' });
      assert.notDeepEqual(await keys.answer('k', payment, { account: 'bob' }), ann);
      assert.deepEqual(await keys.answer('k', payment, { account: 'ann' }), ann);
    },
  },
  {
    name: 'replays the first response byte for byte',
    bugs: [[['answer json', 'answer jsonb']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      const [first, again] = [await keys.answer('k', payment, shared), await keys.answer('k', payment, shared)];
      assert.equal(JSON.stringify(again), JSON.stringify(first));
    },
  },
  {
    name: 'replays an error response',
    bugs: [[['[name, JSON.stringify(answer)]', '[name, answer.status < 300 ? JSON.stringify(answer) : null]']]],
    async run(pattern) {
      const decline = async (): Promise<Answer> => ({ status: 402, body: { error: 'not enough money' } });
      assert.equal((await keysOf(pattern, own, {}, decline).answer('k', payment, shared)).status, 402);
      // This retry uses a handler that would succeed, so a 402 proves that the stored response was replayed.
      assert.equal((await answered(keysOf(pattern, own).answer('k', payment, shared)))?.status, 402);
      assert.equal(await charges(), 0);
    },
  },
  {
    name: 'rejects a different request with the same key, but ignores field order',
    bugs: [
      [['if (first.fingerprint !== fingerprint)', 'if (first.fingerprint === undefined)']],
      [['.sort(([a], [b]) => (a < b ? -1 : 1))', '']],
    ],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      await keys.answer('k', payment, shared);
      assert.equal((await keys.answer('k', { ...payment, amount: 50 }, shared)).status, 422);
      assert.equal((await keys.answer('k', { amount: 25, customer: 'ann' }, shared)).status, 201);
      assert.equal(await charges(), 1);
    },
  },
  {
    name: 'rejects a request whose key is missing or too long',
    bugs: [[["typeof key !== 'string' || ", '']], [["key === '' || ", '']], [[' || key.length > longest', '']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      for (const key of [undefined, '', 'k'.repeat(256)]) {
        assert.equal((await answered(keys.answer(key, payment, shared))).status, 400, key);
      }
      assert.equal(await charges(), 0);
    },
  },
  {
    name: 'applies the effect once and returns its response when retried after a crash at any point',
    bugs: [
      // Each mutant moves one write into a separate transaction: the claim, the effect or the response.
      [['await session.query(claim,', 'await this.#database.query(claim,']],
      [['this.#effect(session, request)', 'this.#effect(this.#database, request)']],
      [["await session.query('UPDATE", "await this.#database.query('UPDATE"]],
    ],
    async run(pattern) {
      let boundaries = Number.POSITIVE_INFINITY;
      for (let n = 1; n <= boundaries; n += 1) {
        const mortal = await start({ diesAt: n });
        const asked = keysOf(pattern, mortal).answer(`k-${n}`, payment, shared);
        const over = await Promise.race([asked, mortal.died]);
        if (over) boundaries = mortal.boundaries;
        const again = await answered(keysOf(pattern, own).answer(`k-${n}`, payment, shared));
        assert.equal(again?.status, 201, `killed at boundary ${n}`);
        assert.equal(await charges(), n, `killed at boundary ${n}`);
      }
      assert.ok(boundaries >= 10 && boundaries < 20, `${boundaries} boundaries`);
    },
  },
  {
    name: "takes over when a frozen instance's lease expires, and prevents that instance from committing",
    bugs: [
      [[limit('idle_in_transaction_session_timeout', '$4'), noLimit('idle_in_transaction_session_timeout', '$4')]],
    ],
    async run(pattern) {
      const one = await pausedAt('after INSERT INTO charge');
      const frozen = keysOf(pattern, one.mortal, { lease: 200 }).answer('k', payment, shared);
      await one.there;
      const other = await answered(keysOf(pattern, own, { wait: timeoutMs - 1000 }).answer('k', payment, shared));
      one.letGo();
      assert.equal(other.status, 201);
      await assert.rejects(frozen);
      assert.equal(await charges(), 1);
    },
  },
  {
    name: 'returns 409 while a slow request holds the key, and the stored response afterward',
    bugs: [
      [[limit('lock_timeout', '$3'), noLimit('lock_timeout', '$3')]],
      [['return inProgress();\n      throw', 'throw error;\n      throw']],
    ],
    async run(pattern) {
      const one = await pausedAt('before INSERT INTO charge');
      const first = keysOf(pattern, one.mortal).answer('k', payment, shared);
      await one.there;
      const keys = keysOf(pattern, own, { wait: 100 });
      const meanwhile = await answered(keys.answer('k', payment, shared)).finally(one.letGo);
      assert.equal(meanwhile.status, 409);
      assert.deepEqual(await keys.answer('k', payment, shared), await first);
      assert.equal(await charges(), 1);
    },
  },
  {
    name: 'does not return 409 when the effect itself hits a lock timeout',
    bugs: [[['!claimed && ', '']]],
    async run(pattern) {
      const locks: Effect<Payment> = async (session, request) => {
        await session.query('LOCK TABLE charge');
        return charge(session, request);
      };
      const { promise: held, resolve: letGo } = Promise.withResolvers<void>();
      const { promise: locked, resolve: hasLocked } = Promise.withResolvers<void>();
      const holder = own.database.transaction(async ({ query }) => {
        await query('LOCK TABLE charge');
        hasLocked();
        await held;
      });
      await locked;
      const answer = keysOf(pattern, await start(), { wait: 100 }, locks).answer('k', payment, shared);
      await assert.rejects(answer).finally(letGo);
      await holder;
      assert.equal((await keysOf(pattern, own).answer('k', payment, shared)).status, 201);
    },
  },
  {
    name: 'stores nothing when the effect throws, so a retry can succeed',
    bugs: [
      [
        [
          'await this.#effect(session, request);',
          "await this.#effect(session, request).catch(() => ({ status: 500, body: 'it failed' }));",
        ],
      ],
    ],
    async run(pattern) {
      const fails = async (): Promise<Answer> => {
        throw new Error('the effect fails');
      };
      await assert.rejects(keysOf(pattern, own, {}, fails).answer('k', payment, shared), /the effect fails/);
      assert.equal((await keysOf(pattern, own).answer('k', payment, shared)).status, 201);
      assert.equal(await charges(), 1);
    },
  },
  {
    name: "does not leak its timeouts into the session's other transactions",
    bugs: [[['$3, true', '$3, false']], [['$4, true', '$4, false']]],
    async run(pattern) {
      await own.database.session(async (session) => {
        const database = {
          ...session,
          async transaction<T>(work: (one: typeof session) => Promise<T>): Promise<T> {
            await session.query('BEGIN');
            const result = await work(session);
            await session.query('COMMIT');
            return result;
          },
        };
        await new pattern.IdempotencyKeys(database, charge, { wait: 77, lease: 7777 }).answer('k', payment, shared);
        for (const name of ['lock_timeout', 'idle_in_transaction_session_timeout']) {
          const { rows } = await session.query<{ value: string }>('SELECT current_setting($1) AS value', [name]);
          assert.doesNotMatch(String(rows[0]?.value), /77/, name);
        }
      });
    },
  },
  {
    name: 'deletes only keys that are older than the given age',
    bugs: [[['created < clock_timestamp()', 'created IS NOT NULL OR created < clock_timestamp()']]],
    async run(pattern) {
      const keys = keysOf(pattern, own);
      await keys.answer('k', payment, shared);
      assert.equal(await keys.forget(60_000), 0);
      await keys.answer('k', payment, shared);
      assert.equal(await charges(), 1);
      assert.equal(await keys.forget(0), 1);
      await keys.answer('k', payment, shared);
      assert.equal(await charges(), 2);
    },
  },
];

describe('idempotency keys in Postgres', function () {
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
    own = await start();
  });
  afterEach(async () => {
    for (const mortal of started) mortal.die();
    started = [];
    await adminOf('postgres').reset(servers.postgres.endpoint);
  });

  const fill = ({ idempotencyKeys }: Pattern): Promise<void> | undefined => {
    const table = `CREATE TABLE charge (
      id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, customer text NOT NULL, amount int NOT NULL);`;
    return adminOf('postgres').fill?.(servers.postgres.endpoint, idempotencyKeys + table);
  };

  for (const { name, bugs, run } of cases) {
    it(name, async () => {
      const pattern = await import('../../../src/patterns/idempotency-key.ts');
      await fill(pattern);
      await run(pattern);
    });
    for (const [i, bug] of bugs.entries()) {
      itOnMutant(`${name} (detects ${bugs.length > 1 ? `mutant ${i + 1}` : 'the mutant'})`, async () => {
        const mutant = await mutantOf<Pattern>(file, bug);
        await fill(mutant);
        await assert.rejects(run(mutant), assert.AssertionError);
      });
    }
  }
});
