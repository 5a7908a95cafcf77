/**
 * Tests the keyed queue. Each test case must pass against the real implementation and fail against a mutant (a copy
 * with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Handle, Message, WorkerOptions } from '../../../src/patterns/keyed-queue.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { type Fate, Mortal } from './crashable-process.ts';
import { deliveries, serialRun } from './shuffled-changes.ts';

type Pattern = typeof import('../../../src/patterns/keyed-queue.ts');

const file = join(import.meta.dirname, '../../../src/patterns/keyed-queue.ts');
const place = processesRuntime();
/** The default queue. One partition is enough for tests that do not depend on partitioning. */
const queue = { stream: 'queue', partitions: 1 } as const;
/** How long to wait for an expected result, in milliseconds. */
const limit = 10_000;

let servers: { postgres: ServerNode; redis: ServerNode };
let started: Mortal[] = [];
/** A simulated process for test setup and assertions. No faults are injected into this process. */
let own: Mortal;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

async function start(fate?: Fate): Promise<Mortal> {
  const mortal = await Mortal.start({ postgres: servers.postgres.endpoint, redis: servers.redis.endpoint }, fate);
  started.push(mortal);
  return mortal;
}

/** Sends messages with names of the form `key/number`, such as 'a/1'. */
async function send({ send }: Pattern, ...names: string[]): Promise<void> {
  for (const name of names) {
    const [key = '', number = ''] = name.split('/');
    await send(own.redis, { key, number: Number(number), payload: name }, queue);
  }
}

/** Handles a message by inserting a row. The rows' IDs record the processing order. */
const effect: Handle = (session, { payload }) => session.query('INSERT INTO effect (message) VALUES ($1)', [payload]);

async function effects(): Promise<string[]> {
  const { rows } = await own.database.query<{ message: string }>('SELECT message FROM effect ORDER BY id');
  return rows.map(({ message }) => message);
}

interface Turning {
  turn(wait: number, signal?: AbortSignal): Promise<number>;
  run(signal: AbortSignal): Promise<void>;
  open(): Promise<void>;
  readonly owned: number[];
}

async function worker(
  { KeyedQueueWorker }: Pattern,
  { redis, database }: Mortal,
  { handle = effect, ...options }: Partial<WorkerOptions> & { readonly handle?: Handle } = {},
): Promise<Turning> {
  const made = new KeyedQueueWorker(redis, database, handle, {
    ...queue,
    name: 'A',
    lease: 60_000,
    retry: 1,
    ...options,
  });
  await made.open();
  return made;
}

/**
 * Calls the worker's `turn()` method repeatedly until at least `count` effects have been recorded.
 * @throws AssertionError if the time limit is reached first.
 */
async function turns(turning: Turning, count: number, signal?: AbortSignal): Promise<void> {
  const until = performance.now() + limit;
  while ((await effects()).length < count) {
    const left = until - performance.now();
    const over = pause(Math.max(0, left), true, { ref: false });
    if (left <= 0 || (await Promise.race([turning.turn(20, signal).then(() => false), over])))
      assert.fail(`only [${await effects()}] applied after ${limit} ms`);
  }
}

/** Expires all partition leases, as if the workers had stopped renewing them. */
async function endLeases(): Promise<void> {
  await own.database.query("UPDATE queue_partition SET until = '-infinity'");
}

/**
 * Starts a process that freezes the first time it reaches the given command boundary. Call `letGo` to resume the
 * process.
 */
async function pausedAt(place: string): Promise<{ mortal: Mortal; stands: Promise<void>; letGo: () => void }> {
  const [stands, go] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let frozen = false;
  const mortal = await start({
    at: (at) => {
      // Once the process is frozen, block all of its commands, including lease renewals.
      frozen ||= at.startsWith(place);
      if (!frozen) return undefined;
      stands.resolve();
      return go.promise;
    },
  });
  return { mortal, stands: stands.promise, letGo: go.resolve };
}

const cases: readonly Case[] = [
  {
    name: 'maps keys to partitions with a stable hash',
    bug: [['0x01000193', '0x01000195']],
    async run({ partitionOf }) {
      // These are FNV-1a test vectors.
      const all = 2 ** 32;
      assert.deepEqual(
        ['', 'a', 'foobar'].map((key) => partitionOf(key, all)),
        [0x811c9dc5, 0xe40c292c, 0xbf9cf968],
      );
      const spread = new Set(Array.from({ length: 100 }, (_, i) => partitionOf(`key-${i}`, 4)));
      assert.equal(spread.size, 4);
    },
  },
  {
    name: "applies each key's messages once and in order, despite duplicates and reordering",
    bug: [['message.number !== number + 1', 'message.number <= number']],
    async run(pattern) {
      await send(pattern, 'a/2', 'a/1', 'a/1', 'b/1', 'a/4');
      const one = await worker(pattern, await start());
      await turns(one, 3);
      await send(pattern, 'a/2', 'a/3', 'b/1');
      await turns(one, 5);
      await one.turn(20);
      assert.deepEqual(
        (await effects()).filter((name) => name.startsWith('a')),
        ['a/1', 'a/2', 'a/3', 'a/4'],
      );
      assert.equal((await effects()).length, 5);
    },
  },
  {
    name: 'processes keys in parallel, so a slow key does not block other keys',
    bug: [['this.#running.set(task, cancel);', 'await task;']],
    async run(pattern) {
      await send(pattern, 'a/1', 'b/1');
      const go = Promise.withResolvers<void>();
      const slowly: Handle = async (session, message) => {
        if (message.key === 'a') await go.promise;
        await effect(session, message);
      };
      const one = await worker(pattern, await start(), { handle: slowly });
      const turning = one.turn(20);
      const until = performance.now() + 2000;
      while ((await effects()).length === 0 && performance.now() < until);
      const meanwhile = await effects();
      go.resolve();
      await turning;
      assert.deepEqual(meanwhile, ['b/1']);
      assert.deepEqual(await effects(), ['b/1', 'a/1']);
    },
  },
  {
    name: 'uses the epoch to fence off a paused worker that resumes after a takeover',
    bug: [
      ['WHERE partition = $3 AND epoch = $4', 'WHERE partition = $3 AND $4::bigint > 0'],
      ['queue_key.number = $5', '$5::bigint >= 0'],
    ],
    async run(pattern) {
      await send(pattern, 'a/1', 'a/2');
      const { mortal, stands, letGo } = await pausedAt('before INSERT INTO effect');
      const turning = (await worker(pattern, mortal, { name: 'paused' })).turn(20);
      await stands;
      await endLeases();
      await turns(await worker(pattern, await start(), { name: 'other' }), 2);
      letGo();
      await turning;
      assert.deepEqual(await effects(), ['a/1', 'a/2']);
    },
  },
  {
    name: 'gives up a partition after being fenced off',
    bug: [['if (error instanceof Moved) this.#lose(owned);', '']],
    async run(pattern) {
      await send(pattern, 'a/1');
      const { mortal, stands, letGo } = await pausedAt('before INSERT INTO effect');
      const paused = await worker(pattern, mortal, { name: 'paused' });
      const turning = paused.turn(20);
      await stands;
      await endLeases();
      await turns(await worker(pattern, await start(), { name: 'other' }), 1);
      letGo();
      await turning;
      assert.deepEqual(paused.owned, []);
    },
  },
  {
    name: 'takes over from a worker that freezes inside its transaction',
    bug: [["set_config('idle_in_transaction_session_timeout', $2, true)", "set_config('application_name', $2, true)"]],
    async run(pattern) {
      await send(pattern, 'a/1', 'a/2');
      const { mortal, stands, letGo } = await pausedAt('before COMMIT');
      const turning = (await worker(pattern, mortal, { name: 'frozen', lease: 300 })).turn(20);
      await stands;
      await turns(await worker(pattern, await start(), { name: 'other', lease: 300 }), 2);
      letGo();
      await turning;
      assert.deepEqual(await effects(), ['a/1', 'a/2']);
    },
  },
  {
    name: 'applies each message once and in order when a worker crashes at any point',
    bug: [
      [
        'await this.#handle(session, message);',
        "await this.#handle(session, message);\n          await session.query('COMMIT');\n          await session.query('BEGIN');",
      ],
    ],
    async run(pattern) {
      const expected: string[] = [];
      for (let diesAt = 1, key = 0; ; diesAt += 1, key += 1) {
        const names = [`k${key}/1`, `k${key}/2`];
        await send(pattern, ...names);
        expected.push(...names);
        const first = await start({ diesAt });
        const stopped = new AbortController();
        const living = worker(pattern, first).then((one) => turns(one, expected.length, stopped.signal));
        const survived = await Promise.race([first.died.then(() => false), living.then(() => true)]);
        // Stop the worker explicitly. A simulated crash closes the worker's connections but leaves its timers running.
        stopped.abort();
        // The new worker reuses the crashed worker's name to simulate a restart.
        if (!survived) await turns(await worker(pattern, await start()), expected.length);
        assert.deepEqual(await effects(), expected, `crashed at boundary ${diesAt}`);
        if (!survived) continue;
        assert.ok(diesAt > 16, `${diesAt} boundaries`);
        return;
      }
    },
  },
  {
    name: 'keeps an out-of-order message for the next worker',
    bug: [['return earliest([cursor, ...open]);', 'return cursor;']],
    async run(pattern) {
      await send(pattern, 'a/2');
      const first = await worker(pattern, await start());
      for (let i = 0; i < 3; i += 1) await first.turn(20);
      await send(pattern, 'a/1');
      await turns(await worker(pattern, await start()), 2);
      assert.deepEqual(await effects(), ['a/1', 'a/2']);
    },
  },
  {
    name: "retries a failed message and blocks only that message's key",
    bug: [['lane.due = performance.now() + retry;', 'lane.entries = [];']],
    async run(pattern) {
      await send(pattern, 'a/1', 'a/2', 'b/1');
      let left = 3;
      const failing: Handle = async (session, message) => {
        await effect(session, message);
        if (message.payload === 'a/1' && left-- > 0) throw new Error('not yet');
      };
      await turns(await worker(pattern, await start(), { handle: failing }), 3);
      assert.deepEqual(await effects(), ['b/1', 'a/1', 'a/2']);
    },
  },
  {
    name: "applies a blocked key's backlog that overflowed the buffer, without blocking other keys",
    bug: [['owned.cursor = earliest([owned.cursor, lane.missed.after]);', '']],
    async run(pattern) {
      const numbers = Array.from({ length: 250 }, (_, i) => i + 2);
      const one = await worker(pattern, await start());
      await send(pattern, ...numbers.map((number) => `a/${number}`), 'b/1');
      await turns(one, 1);
      assert.deepEqual(await effects(), ['b/1']);
      await send(pattern, 'a/1', 'b/2');
      await turns(one, numbers.length + 3);
      assert.deepEqual(
        (await effects()).filter((name) => name.startsWith('a')),
        ['a/1', ...numbers.map((number) => `a/${number}`)],
      );
    },
  },
  {
    name: 'stops on abort while Redis is unresponsive',
    bug: [['unlessAborted(signal, this.#receive(ms, signal))', 'this.#receive(ms, signal)']],
    async run(pattern) {
      const over = new AbortController();
      const mortal = await start({
        at(at) {
          if (at !== 'before xread') return undefined;
          over.abort();
          return new Promise(() => {});
        },
      });
      const running = (await worker(pattern, mortal)).run(over.signal);
      const late = pause(limit, 'late', { ref: false });
      assert.equal(await Promise.race([running, late]), undefined);
    },
  },
  {
    name: 'initially claims only its home partitions',
    bug: [['now < this.#standIn ? home', 'now < 0 ? home']],
    async run(pattern) {
      const options = { partitions: 2, name: 'B', home: [1] };
      const other = await worker(pattern, await start(), options);
      await other.turn(1);
      assert.deepEqual(other.owned, [1]);
    },
  },
  {
    name: "takes over a crashed worker's partitions",
    bug: [['now < this.#standIn ? home', 'now < Number.POSITIVE_INFINITY ? home']],
    async run(pattern) {
      const options = { partitions: 2, lease: 200 };
      const gone = await start();
      await (await worker(pattern, gone, { ...options, name: 'gone', home: [0] })).turn(1);
      gone.die();
      const { rows } = await own.database.query<{ owner: string }>(
        'SELECT owner FROM queue_partition WHERE owner > $1',
        [''],
      );
      assert.deepEqual(rows, [{ owner: 'gone' }]);
      const other = await worker(pattern, await start(), { ...options, name: 'other', home: [1] });
      const until = performance.now() + limit;
      while (other.owned.length < 2) {
        if (performance.now() > until) assert.fail(`the worker owns only partitions [${other.owned}]`);
        await other.turn(20);
      }
    },
  },
  {
    name: 'matches a serial run after 1,000 messages for 20 keys are shuffled, duplicated and delayed',
    bug: [['message.number !== number + 1', 'message.number <= number']],
    async run(pattern) {
      const { sent, delivered } = deliveries(3);
      const all = { ...queue, partitions: 4 };
      const follow = (before: unknown, value: unknown): unknown =>
        value === null ? null : { value, after: (before as { value: unknown } | null)?.value ?? null };
      const handle: Handle = async (session, { key, payload }: Message) => {
        const { rows } = await session.query<{ value: unknown }>('SELECT value FROM final WHERE key = $1', [key]);
        const value = follow(rows[0]?.value ?? null, JSON.parse(payload));
        await session.query(
          'INSERT INTO final VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value',
          [key, value === null ? null : JSON.stringify(value)],
        );
      };
      const turning = [0, 1].map(async (i) =>
        worker(pattern, await start(), { ...all, name: `worker ${i}`, home: [i, i + 2], handle }),
      );
      const workers = await Promise.all(turning);
      for (const { key, version, value } of delivered)
        await pattern.send(own.redis, { key, number: version, payload: JSON.stringify(value) }, all);
      const until = performance.now() + 5 * limit;
      const done = async (): Promise<number> => {
        const { rows } = await own.database.query<{ done: string }>('SELECT sum(number) AS done FROM queue_key');
        return Number(rows[0]?.done);
      };
      while ((await done()) < sent.length) {
        if (performance.now() > until) assert.fail(`only ${await done()} of ${sent.length} messages were applied`);
        await Promise.all(workers.map((one) => one.turn(20)));
      }
      const { rows } = await own.database.query<{ key: string; value: unknown }>(
        'SELECT key, value FROM final WHERE value IS NOT NULL',
      );
      assert.deepEqual(Object.fromEntries(rows.map(({ key, value }) => [key, value])), serialRun(sent, follow));
    },
  },
];

describe('keyed queue', function () {
  this.timeout(120_000);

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
    await adminOf('redis').reset(servers.redis.endpoint);
  });

  const fill = ({ queueTables }: Pattern): Promise<void> | undefined => {
    const tables = `CREATE TABLE effect (id bigint GENERATED ALWAYS AS IDENTITY, message text NOT NULL);
CREATE TABLE final (key text PRIMARY KEY, value jsonb);`;
    return adminOf('postgres').fill?.(servers.postgres.endpoint, queueTables + tables);
  };

  for (const { name, bug, run } of cases) {
    it(name, async () => {
      const pattern = await import('../../../src/patterns/keyed-queue.ts');
      await fill(pattern);
      await run(pattern);
    });
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await fill(mutant);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});
