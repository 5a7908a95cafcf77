/**
 * Tests the transactional outbox and its relay. Each test case must pass against the real implementation and fail
 * against a mutant (a copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { until } from './conditions/support/until.ts';
import { type Fate, Mortal } from './crashable-process.ts';

type Pattern = typeof import('../../../src/patterns/local-message-table.ts');

const file = join(import.meta.dirname, '../../../src/patterns/local-message-table.ts');
const place = processesRuntime();
const stream = 'messages';
/** A very long polling interval in milliseconds. If a relay waits for its next poll, the test fails. */
const never = 60_000;

let servers: { postgres: ServerNode; redis: ServerNode };
let started: Mortal[] = [];
let ends = new AbortController();
/** A simulated process for test setup and assertions. No faults are injected into this process. */
let own: Mortal;

async function start(fate?: Fate): Promise<Mortal> {
  const mortal = await Mortal.start({ postgres: servers.postgres.endpoint, redis: servers.redis.endpoint }, fate);
  started.push(mortal);
  return mortal;
}

/** Returns the messages in the stream, each as 'key/number'. */
async function published(): Promise<string[]> {
  const entries = await own.redis.xrange(stream, '-', '+');
  return entries.map(([, fields]) => `${fields[1]}/${fields[3]}`);
}

/**
 * Waits until the stream contains the given number of distinct messages.
 * @throws AssertionError if the time limit is reached first.
 */
async function untilPublished(messages: number, limit = 5000): Promise<void> {
  const until = performance.now() + limit;
  for (;;) {
    const count = new Set(await published()).size;
    if (count >= messages) return;
    if (performance.now() > until)
      assert.fail(`only ${count} of ${messages} messages were published after ${limit} ms`);
    await pause(5);
  }
}

/** Returns a key's sequence numbers in stream order, without duplicates. */
async function firstOf(key: string): Promise<number[]> {
  const all = [...new Set(await published())].filter((name) => name.startsWith(`${key}/`));
  return all.map((name) => Number(name.slice(key.length + 1)));
}

const upTo = (n: number): number[] => Array.from({ length: n }, (_, i) => i + 1);

async function send({ enqueue, announcer }: Pattern, key: string, payload = ''): Promise<number> {
  const number = await own.database.transaction((session) => enqueue(session, key, payload));
  announcer(own.database)();
  return number;
}

/** Starts a relay in the given process. */
function begin({ relay }: Pattern, { database, redis, listen }: Mortal, options: object = {}): Promise<void> {
  return relay(database, redis, { stream, pollInterval: never, listen, signal: ends.signal, ...options });
}

/** Resolves once a session is waiting for a Postgres lock. */
async function waiting(): Promise<void> {
  const hasNoWaiters = async () => (await own.database.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount === 0;
  while (await hasNoWaiters());
}

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

const selectUnsent =
  'SELECT id, key, number, payload FROM outbox WHERE sent_at IS NULL AND id <> ALL($2::bigint[]) ORDER BY id LIMIT $1';
const markFirst =
  'UPDATE outbox SET sent_at = now() WHERE id IN (SELECT id FROM outbox WHERE sent_at IS NULL AND id <> ALL($2::bigint[]) ORDER BY id LIMIT $1 FOR UPDATE SKIP LOCKED) RETURNING id, key, number, payload';

const cases: readonly Case[] = [
  {
    name: 'publishes every committed message when a relay crashes at any point',
    bug: [[selectUnsent, markFirst]],
    async run(pattern) {
      let messages = 0;
      for (let diesAt = 1; ; diesAt += 1) {
        for (const key of ['a', 'b', 'a']) await send(pattern, key);
        messages += 3;
        const first = await start({ diesAt });
        const went = pattern.publishUnsent({ query: first.database.query }, first.redis, { stream });
        const survived = await Promise.race([first.died.then(() => false), went.then(() => true)]);
        const second = await start();
        await pattern.publishUnsent({ query: second.database.query }, second.redis, { stream });
        assert.equal(new Set(await published()).size, messages, `crashed at boundary ${diesAt}`);
        // The relay runs two SQL statements and one Redis script, so there are six command boundaries.
        if (survived) return assert.equal(diesAt, 7);
      }
    },
  },
  {
    name: 'republishes a message with the same number after a crash between publishing it and marking it as sent',
    bug: [["'number', ARGV[i + 1]", "'number', redis.call('time')[2]"]],
    async run(pattern) {
      await send(pattern, 'a');
      const first = await start({
        at: (at) => {
          if (at.startsWith('before UPDATE')) first.die();
          return undefined;
        },
      });
      await Promise.race([first.died, pattern.publishUnsent({ query: first.database.query }, first.redis, { stream })]);
      await pattern.publishUnsent({ query: own.database.query }, own.redis, { stream });
      assert.deepEqual(await published(), ['a/1', 'a/1']);
    },
  },
  {
    name: 'never publishes a message that was rolled back',
    bug: [
      [
        '  return Number(rows[0]?.number);',
        "  await session.query('COMMIT');\n  await session.query('BEGIN');\n  return Number(rows[0]?.number);",
      ],
    ],
    async run(pattern) {
      const failing = own.database.transaction(async (session) => {
        await pattern.enqueue(session, 'a', 'never');
        throw new Error('out of stock');
      });
      await assert.rejects(failing, /out of stock/);
      assert.equal(await send(pattern, 'a', 'yes'), 1);
      await pattern.publishUnsent({ query: own.database.query }, own.redis, { stream });
      assert.deepEqual(await published(), ['a/1']);
    },
  },
  {
    name: 'does not skip a row that has a lower ID but commits later',
    bug: [
      [
        'WHERE sent_at IS NULL AND',
        'WHERE id > coalesce((SELECT max(id) FROM outbox WHERE sent_at IS NOT NULL), 0) AND',
      ],
    ],
    async run(pattern) {
      const publish = () => pattern.publishUnsent({ query: own.database.query }, own.redis, { stream });
      await own.database.transaction(async (session) => {
        await pattern.enqueue(session, 'a', '');
        await send(pattern, 'b');
        await publish();
      });
      await publish();
      assert.deepEqual(await published(), ['b/1', 'a/1']);
    },
  },
  {
    name: "numbers a key's messages in commit order",
    bug: [
      ['FROM outbox_number($1) AS number', 'FROM (SELECT 1 + count(*) AS number FROM outbox WHERE key = $1) AS count'],
    ],
    async run(pattern) {
      const publish = () => pattern.publishUnsent({ query: own.database.query }, own.redis, { stream });
      let second: Promise<unknown> = Promise.resolve();
      await own.database.transaction(async (session) => {
        await pattern.enqueue(session, 'a', '');
        second = send(pattern, 'a').then(publish);
        // The second transaction should block until this transaction ends. In the mutant, the second transaction does
        // not block, so its message is published first.
        await Promise.race([waiting(), second]);
      });
      await second;
      await publish();
      assert.deepEqual(await published(), ['a/1', 'a/2']);
    },
  },
  {
    name: "assigns a key's row IDs in sequence order",
    bug: [['SELECT $1, number, $2 FROM outbox_number($1) AS number', 'VALUES ($1, outbox_number($1), $2)']],
    async run(pattern) {
      let second: Promise<unknown> = Promise.resolve();
      await own.database.transaction(async (session) => {
        await pattern.enqueue(session, 'a', '');
        second = send(pattern, 'a');
        await waiting();
        await pattern.enqueue(session, 'a', '');
      });
      await second;
      await pattern.publishUnsent({ query: own.database.query }, own.redis, { stream });
      assert.deepEqual(await published(), ['a/1', 'a/2', 'a/3']);
    },
  },
  {
    name: 'publishes each message once and in order with two relays',
    bug: [
      ['pg_try_advisory_xact_lock($2)', '$2::bigint > 0'],
      ['LIMIT $3 FOR UPDATE', 'LIMIT $3'],
    ],
    async run(pattern) {
      const held = await start();
      const other = await start();
      const running = [begin(pattern, held), begin(pattern, other)];
      for (const _ of upTo(20)) await Promise.all(['a', 'b', 'c'].map((key) => send(pattern, key)));
      await untilPublished(60);
      ends.abort();
      await Promise.all(running);
      for (const key of ['a', 'b', 'c']) assert.deepEqual(await firstOf(key), upTo(20));
      assert.equal((await published()).length, 60);
    },
  },
  {
    name: 'fails over to a second relay when the first crashes',
    bug: [
      [
        'SELECT pg_try_advisory_xact_lock($2) AS claimed',
        'INSERT INTO outbox_key VALUES (chr(42), $2) ON CONFLICT DO NOTHING RETURNING true AS claimed',
      ],
    ],
    async run(pattern) {
      const first = await start();
      void begin(pattern, first);
      await send(pattern, 'a');
      await until(
        'the row is marked as sent',
        async () => (await own.database.query(selectUnsent, [1, []])).rowCount === 0,
      );
      void begin(pattern, await start(), { pollInterval: 100 });
      first.die();
      await send(pattern, 'a');
      await untilPublished(2, 3000);
      assert.deepEqual(await published(), ['a/1', 'a/2']);
    },
  },
  {
    name: 'preserves message order when a frozen relay loses its claim and then resumes',
    bug: [['ORDER BY id', 'ORDER BY id DESC']],
    run: frozenRelay,
  },
  {
    name: 'does not wait for a frozen relay',
    bug: [["set_config('idle_in_transaction_session_timeout', $1, true)", "set_config('application_name', $1, false)"]],
    run: frozenRelay,
  },
  {
    name: 'wakes the relay with NOTIFY',
    bug: [['query(`NOTIFY ', 'query(`UNLISTEN ']],
    async run(pattern) {
      let polls = 0;
      const idle = Promise.withResolvers<void>();
      const process = await start({
        at: (at) => {
          if (at.startsWith('after SELECT id, key') && polls++ === 0) idle.resolve();
          return undefined;
        },
      });
      void begin(pattern, process);
      await idle.promise;
      await send(pattern, 'a');
      await untilPublished(1, 2000);
    },
  },
  {
    name: 'sends one more NOTIFY for commits that happen during a NOTIFY',
    bug: [['again = isThrottled;', 'again = false;']],
    async run({ announcer }) {
      const stopped = Promise.withResolvers<void>();
      const resume = Promise.withResolvers<void>();
      let announced = 0;
      const process = await start({
        at: (at) => {
          if (at === 'before NOTIFY outbox') announced += 1;
          if (at !== 'after NOTIFY outbox') return undefined;
          stopped.resolve();
          return resume.promise;
        },
      });
      const announce = announcer(process.database);
      announce();
      await stopped.promise;
      for (const _ of upTo(5)) announce();
      assert.equal(announced, 1);
      resume.resolve();
      const until = performance.now() + 1000;
      while (announced < 2 && performance.now() < until) await pause(5);
      assert.equal(announced, 2);
    },
  },
  {
    name: 'does not miss a commit that happens between polling and waiting',
    bug: [['this.#isWoken = true;', '']],
    async run(pattern) {
      const polled = Promise.withResolvers<void>();
      const resume = Promise.withResolvers<void>();
      let polls = 0;
      const process = await start({
        at: (at) => {
          if (!at.startsWith('after SELECT id, key') || polls++ > 0) return undefined;
          polled.resolve();
          return resume.promise;
        },
      });
      const notified = Promise.withResolvers<void>();
      const listen: Mortal['listen'] = (channel, ring) =>
        process.listen(channel, () => {
          ring();
          notified.resolve();
        });
      void begin(pattern, process, { listen });
      await polled.promise;
      await send(pattern, 'a');
      await Promise.race([notified.promise, pause(2000)]);
      resume.resolve();
      await untilPublished(1, 2000);
    },
  },
  {
    name: 'finds a message at the next poll without a notification',
    bug: [['const limit = setTimeout(resolve, ms);', 'const limit = setTimeout(() => {}, ms);']],
    async run(pattern) {
      void begin(pattern, await start(), { listen: undefined, pollInterval: 50 });
      await pause(60);
      await send(pattern, 'a');
      await untilPublished(1, 2000);
    },
  },
  {
    name: 'sends one query per polling interval while idle',
    bug: [['await wakeup.wait(pollInterval)', 'await wakeup.wait(pollInterval / 10)']],
    async run(pattern) {
      const process = await start();
      void begin(pattern, process, { pollInterval: 200 });
      while (process.boundaries < 6) await pause(1);
      const { boundaries } = process;
      await pause(1000);
      const queries = (process.boundaries - boundaries) / 2;
      assert.ok(queries <= 5.5, `${queries} queries in 5 polling intervals`);
    },
  },
  {
    name: 'drains a backlog without pausing between batches',
    bug: [['rows.length < batch ||', 'rows.length <= batch ||']],
    async run(pattern) {
      for (const _ of upTo(10)) await send(pattern, 'a');
      void begin(pattern, await start(), { batch: 3 });
      await untilPublished(10, 2000);
      assert.deepEqual(await firstOf('a'), upTo(10));
    },
  },
  {
    name: 'finishes publishing one batch before it sends the next',
    bug: [['[publish(streams, stream, rows), around]', '[void publish(streams, stream, rows), around]']],
    async run(pattern) {
      for (const _ of upTo(4)) await send(pattern, 'a');
      const read = Promise.withResolvers<void>();
      const resume = Promise.withResolvers<void>();
      let [sent, reads] = [0, 0];
      const process = await start({
        at: (at) => {
          if (at.startsWith('after SELECT id')) reads += 1;
          if (reads === 2) read.resolve();
          if (at !== 'before eval') return undefined;
          sent += 1;
          return resume.promise;
        },
      });
      const publishing = pattern.publishUnsent({ query: process.database.query }, process.redis, { stream, batch: 2 });
      await read.promise;
      // This round trip gives a faulty relay time to send the second batch before the first batch has been published.
      await own.database.query('SELECT 1');
      assert.equal(sent, 1);
      resume.resolve();
      assert.equal(await publishing, 4);
      assert.deepEqual(await published(), ['a/1', 'a/2', 'a/3', 'a/4']);
    },
  },
  {
    name: 'keeps running after a Redis error',
    bug: [['report(failed, error);', 'throw error;']],
    async run(pattern) {
      const process = await start();
      let tries = 0;
      const redis = {
        xadd: (...args: [string, '*', ...string[]]) =>
          tries++ === 0 ? Promise.reject(new Error('Connection is closed.')) : process.redis.xadd(...args),
      };
      const options = { stream, pollInterval: 50, signal: ends.signal };
      const running = pattern.relay(process.database, redis, options).catch(() => {});
      await send(pattern, 'a');
      await untilPublished(1, 2000);
      ends.abort();
      await running;
      assert.equal(tries, 2);
    },
  },
];

/** Freezes a relay just before it publishes a message. A second relay takes over, and then the frozen relay resumes. */
async function frozenRelay(pattern: Pattern): Promise<void> {
  const frozen = Promise.withResolvers<void>();
  const thaw = Promise.withResolvers<void>();
  const failed = Promise.withResolvers<void>();
  const first = await start({
    at: (at) => {
      if (at !== 'before eval') return undefined;
      frozen.resolve();
      return thaw.promise;
    },
  });
  void begin(pattern, first, { pollInterval: 100, idleTimeout: 300, failed: () => failed.resolve() });
  await send(pattern, 'a');
  await frozen.promise;
  await send(pattern, 'a');
  void begin(pattern, await start(), { pollInterval: 100 });
  const until = performance.now() + 3000;
  while (!(await published()).includes('a/2')) {
    if (performance.now() > until) assert.fail('the second relay did not take over');
    await pause(5);
  }
  thaw.resolve();
  // The first relay reports an error, because Postgres has terminated its session.
  await failed.promise;
  assert.deepEqual(await firstOf('a'), [1, 2]);
}

describe('transactional outbox (local message table)', function () {
  this.timeout(20_000);

  before(async () => {
    const [postgres, redis] = await Promise.all([
      place.runtime.start(uniqueId('postgres'), 'postgres', startOptions()),
      place.runtime.start(uniqueId('redis'), 'redis', startOptions()),
    ]);
    servers = { postgres, redis };
  });
  after(() => place.close());
  beforeEach(async () => {
    const { outboxTables } = (await import('../../../src/patterns/local-message-table.ts')) as Pattern;
    await adminOf('postgres').fill?.(servers.postgres.endpoint, outboxTables);
    ends = new AbortController();
    own = await start();
  });
  afterEach(async () => {
    ends.abort();
    for (const mortal of started) mortal.die();
    started = [];
    await adminOf('postgres').reset(servers.postgres.endpoint);
    await adminOf('redis').reset(servers.redis.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/local-message-table.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});
