/**
 * Tests the inbox and the stream consumer that feeds it. Each test case must pass against the real implementation and
 * fail against a mutant (a copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Redis } from 'ioredis';
import pg from 'pg';
import { databaseOfPool } from '../../../src/patterns/postgres.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { type Fate, Mortal, type Session } from './crashable-process.ts';

type Inbox = typeof import('../../../src/patterns/message-inbox.ts');
type Consumer = typeof import('../../../src/patterns/stream-consumer.ts');
type Pattern = Inbox & Consumer;

const patterns = join(import.meta.dirname, '../../../src/patterns');
const place = processesRuntime();
const stream = 'messages';
const group = 'accounts';

let servers: { postgres: ServerNode; redis: ServerNode };
let started: Mortal[] = [];
/** A simulated process for test setup and assertions. No faults are injected into this process. */
let own: Mortal;
/** The messages passed to the handler. This list is in memory, so it includes attempts that were rolled back. */
let handled: string[] = [];

async function start(fate?: Fate): Promise<Mortal> {
  const mortal = await Mortal.start({ postgres: servers.postgres.endpoint, redis: servers.redis.endpoint }, fate);
  started.push(mortal);
  return mortal;
}

async function publish(...names: string[]): Promise<void> {
  for (const name of names) {
    const [key = '', number = ''] = name.split('/');
    await own.redis.xadd(stream, '*', 'key', key, 'number', number, 'payload', '');
  }
}

/** Handles a message by inserting a row. The rows' IDs record the processing order. */
async function effect(session: Session, { key, number }: { key: string; number: number }): Promise<void> {
  handled.push(`${key}/${number}`);
  await session.query('INSERT INTO effect (message) VALUES ($1)', [`${key}/${number}`]);
}

/** Returns a handler that calls `effect` and then throws if the message is listed in `bad`. */
const failing =
  (...bad: string[]) =>
  async (session: Session, message: { key: string; number: number }): Promise<void> => {
    await effect(session, message);
    if (bad.includes(`${message.key}/${message.number}`)) throw new Error('no such account');
  };

async function effects(): Promise<string[]> {
  const { rows } = await own.database.query<{ message: string }>('SELECT message FROM effect ORDER BY id');
  return rows.map(({ message }) => message);
}

async function parked(): Promise<string[]> {
  const { rows } = await own.database.query<{ name: string }>(
    "SELECT key || '/' || number AS name FROM inbox_trouble WHERE parked ORDER BY key, number",
  );
  return rows.map(({ name }) => name);
}

async function pending(): Promise<number> {
  const [count] = (await own.redis.xpending(stream, group)) as [number];
  return count;
}

interface Options {
  readonly name?: string;
  readonly handle?: typeof effect;
  readonly idle?: number;
  readonly tries?: number;
  readonly retry?: number;
  readonly most?: number;
  readonly parallel?: number;
}

/** Opens a consumer in the given process. By default, it claims other consumers' pending messages immediately. */
async function consumer({ Inbox, StreamConsumer }: Pattern, { database, redis }: Mortal, options: Options = {}) {
  const { handle = effect, tries = 5, ...rest } = options;
  const { take } = new Inbox(database, handle, { tries });
  const consumer = new StreamConsumer(redis, take, { stream, group, name: 'A', retry: 1, idle: 0, ...rest });
  await consumer.open();
  return consumer;
}

/**
 * Calls the consumer's `turn()` method repeatedly until the given number of messages have been processed.
 * @throws AssertionError if processing takes more than 3 seconds.
 */
async function turn({ turn }: { turn: (wait: number) => Promise<number> }, messages: number): Promise<void> {
  const until = performance.now() + 3000;
  for (let done = 0; done < messages; ) {
    done += await turn(20);
    if (performance.now() > until) assert.fail(`only ${done} of ${messages} messages were processed`);
  }
}

interface Case {
  readonly name: string;
  /** The name of the pattern to mutate, followed by the bugs to introduce. */
  readonly bug: readonly ['message-inbox' | 'stream-consumer', ...Bug[]];
  run(pattern: Pattern): Promise<void>;
}

const turns = (c: { turn(wait: number): Promise<number> }, messages: number): Promise<void> =>
  turn({ turn: (wait) => c.turn(wait) }, messages);

const everyBoundary = async (pattern: Pattern): Promise<void> => {
  const expected: string[] = [];
  for (let diesAt = 1, key = 0; ; diesAt += 1, key += 2) {
    const names = [`k${key}/1`, `k${key}/2`, `k${key + 1}/1`];
    await publish(...names);
    expected.push(...names);
    const first = await start({ diesAt });
    const taking = consumer(pattern, first, { name: 'dies', idle: 60_000 }).then((c) => turns(c, 3));
    const survived = await Promise.race([first.died.then(() => false), taking.then(() => true)]);
    const second = await consumer(pattern, await start(), { name: 'lives' });
    const until = performance.now() + 3000;
    while ((await effects()).length < expected.length || (await pending()) > 0) {
      if (performance.now() > until)
        assert.fail(`${await pending()} still pending after a crash at boundary ${diesAt}`);
      await second.turn(1);
    }
    const done = await effects();
    assert.deepEqual([...done].sort(), [...expected].sort(), `crashed at boundary ${diesAt}`);
    assert.ok(done.indexOf(`k${key}/1`) < done.indexOf(`k${key}/2`), `crashed at boundary ${diesAt}`);
    if (survived) {
      assert.ok(diesAt > 24, `${diesAt} boundaries`);
      return;
    }
  }
};

const poison = async (pattern: Pattern): Promise<void> => {
  await publish('a/1', 'a/2', 'b/1', 'a/3', 'b/2');
  const one = await consumer(pattern, await start(), { handle: failing('a/1') });
  await turns(one, 5);
  assert.deepEqual((await effects()).sort(), ['b/1', 'b/2']);
  assert.deepEqual(await parked(), ['a/1', 'a/2', 'a/3']);
  assert.equal(handled.filter((name) => name === 'a/1').length, 5);
  assert.equal(await pending(), 0);
};

const cases: readonly Case[] = [
  {
    name: 'applies a message once when it is delivered twice',
    bug: ['message-inbox', ["return 'handled';", "await session.query('DELETE FROM inbox');\n      return 'handled';"]],
    async run({ handleOnce }) {
      const message = { key: 'a', number: 1, payload: '' };
      assert.equal(await own.database.transaction((session) => handleOnce(session, message, effect)), 'handled');
      assert.equal(await own.database.transaction((session) => handleOnce(session, message, effect)), 'again');
      assert.deepEqual(await effects(), ['a/1']);
    },
  },
  {
    name: 'applies a message once when ten transactions handle it concurrently',
    bug: [
      'message-inbox',
      [
        'const received = await receive(session, [message]);\n  return',
        'const received = new Set((await wasHandled(session, message.key, message.number)) ? [] : [0]);\n  return',
      ],
      ['if (tried) await', 'await receive(session, [message]);\n    if (tried) await'],
    ],
    async run({ handleOnce }) {
      const message = { key: 'a', number: 1, payload: '' };
      // Each handler waits until either all ten handlers have started or the other nine transactions are blocked on a
      // lock.
      let here = 0;
      const together: typeof effect = async (session, what) => {
        here += 1;
        while (here < 10 && (await waiters()) < 9);
        await effect(session, what);
      };
      const taking = Array.from({ length: 10 }, () =>
        own.database.transaction((session) => handleOnce(session, message, together)),
      );
      const fates = await Promise.all(taking);
      assert.deepEqual(await effects(), ['a/1']);
      assert.equal(fates.filter((fate) => fate === 'handled').length, 1);
    },
  },
  {
    name: 'commits the effect and the inbox row atomically when a consumer crashes at any point',
    bug: [
      'message-inbox',
      [
        'await handle(session, message);\n    if (tried)',
        "await session.query('COMMIT');\n    await session.query('BEGIN');\n    await handle(session, message);\n    if (tried)",
      ],
    ],
    run: everyBoundary,
  },
  {
    name: 'acknowledges a message only after processing it',
    bug: [
      'stream-consumer',
      [
        'const now = performance.now();',
        'const now = performance.now();\n    if (this.#buffered.size > 0) await this.#streams.xack(stream, group, ...this.#buffered);',
      ],
    ],
    run: everyBoundary,
  },
  {
    name: "claims a crashed consumer's pending messages",
    bug: ['stream-consumer', ['performance.now() >= this.#claimDue ?', 'false ?']],
    run: everyBoundary,
  },
  {
    name: 'rereads its own pending messages after a restart',
    bug: ['stream-consumer', ["this.#from = '0-0';\n    await", "this.#from = '>';\n    await"]],
    async run(pattern) {
      await publish('a/1', 'b/1');
      const first = await start({
        at: (at) => {
          if (at === 'before BEGIN') first.die();
          return undefined;
        },
      });
      void consumer(pattern, first, { name: 'A' }).then((c) => c.turn(20));
      await first.died;
      await turns(await consumer(pattern, await start(), { name: 'A', idle: 60_000 }), 2);
      assert.deepEqual((await effects()).sort(), ['a/1', 'b/1']);
    },
  },
  {
    name: 'applies a message once when claiming it from a slow consumer that is still running',
    bug: [
      'message-inbox',
      [
        'ON CONFLICT DO NOTHING;\n    IF FOUND',
        'ON CONFLICT (key, number) DO UPDATE SET handled_at = now();\n    IF FOUND',
      ],
    ],
    async run(pattern) {
      await publish('a/1');
      const slow = Promise.withResolvers<void>();
      const resume = Promise.withResolvers<void>();
      const first = await start({
        at: (at) => {
          if (at !== 'before COMMIT') return undefined;
          slow.resolve();
          return resume.promise;
        },
      });
      const taking = turns(await consumer(pattern, first, { name: 'slow', idle: 60_000 }), 1);
      await slow.promise;
      const second = turns(await consumer(pattern, await start(), { name: 'other' }), 1);
      await waiting();
      resume.resolve();
      await Promise.all([taking, second]);
      assert.deepEqual(await effects(), ['a/1']);
    },
  },
  {
    name: "preserves a key's order when its messages go to two consumers",
    bug: ['message-inbox', ['(of_number = 1 OR EXISTS', '(of_number > 0 OR EXISTS']],
    async run(pattern) {
      await publish('a/1', 'a/2');
      const [first, second] = [await start(), await start()];
      const one = await consumer(pattern, first, { name: 'one', idle: 60_000, maxBuffered: 1 });
      const began = Promise.withResolvers<void>();
      const resume = Promise.withResolvers<void>();
      const slowly = async (session: Session, message: { key: string; number: number }): Promise<void> => {
        began.resolve();
        await resume.promise;
        await effect(session, message);
      };
      const slow = await consumer(pattern, first, { name: 'slow', idle: 60_000, maxBuffered: 1, handle: slowly });
      const taking = slow.turn(20);
      await began.promise;
      const other = await consumer(pattern, second, { name: 'other', idle: 60_000 });
      assert.equal(await other.turn(20), 0);
      resume.resolve();
      assert.equal(await taking, 1);
      await turns(other, 1);
      assert.equal(await one.turn(1), 0);
      assert.deepEqual(await effects(), ['a/1', 'a/2']);
    },
  },
  {
    name: "handles a key's messages in sequence order, regardless of stream order",
    bug: ['stream-consumer', ['entry.message.number > number', 'false']],
    async run(pattern) {
      await publish('a/3', 'a/1', 'a/2');
      const one = await consumer(pattern, await start(), { retry: 10_000 });
      assert.equal(await one.turn(20), 3);
      assert.deepEqual(await effects(), ['a/1', 'a/2', 'a/3']);
    },
  },
  {
    name: "parks a poison message after five attempts, and blocks only that message's key",
    bug: ['message-inbox', ['>= this.#tries &&', '>= 10 &&']],
    run: poison,
  },
  {
    name: 'processes other keys while a message is waiting for a retry',
    bug: ['message-inbox', ['waiting.has(key)', 'waiting.size > 0']],
    async run(pattern) {
      await publish('a/1', 'b/1');
      const one = await consumer(pattern, await start(), { handle: failing('a/1'), retry: 60_000, parallel: 1 });
      await turns(one, 1);
      assert.deepEqual(await effects(), ['b/1']);
    },
  },
  {
    name: 'does not retry a message before the retry delay has passed',
    bug: ['stream-consumer', ['lane.due <= now', 'true']],
    async run(pattern) {
      await publish('a/1', 'b/1');
      const one = await consumer(pattern, await start(), { handle: failing('a/1'), retry: 60_000 });
      await turns(one, 1);
      for (let i = 0; i < 5; i += 1) await one.turn(1);
      assert.equal(handled.filter((name) => name === 'a/1').length, 1);
    },
  },
  {
    name: "parks a key's later messages in the database instead of leaving them pending in the stream",
    bug: [
      'message-inbox',
      ['(await session.query(parkBehind, [encode(key), number, encode(payload)])).rowCount === 1', 'false'],
    ],
    run: poison,
  },
  {
    name: 'keeps a parked message parked when it is redelivered',
    bug: ['message-inbox', ['number <= of_number AND parked', 'number < of_number AND parked']],
    async run(pattern) {
      await publish('a/1');
      await turns(await consumer(pattern, await start(), { handle: failing('a/1') }), 1);
      // Redeliver the message to simulate a lost acknowledgment. The message has already reached its retry limit.
      await publish('a/1');
      await turns(await consumer(pattern, await start()), 1);
      assert.deepEqual(await effects(), []);
      assert.deepEqual(await parked(), ['a/1']);
    },
  },
  {
    name: 'parks a message that crashes every consumer that handles it',
    bug: ['message-inbox', ["if (delivery?.tried !== 'perhaps') return false;", 'return false;']],
    async run(pattern) {
      await publish('a/1', 'b/1');
      let tried = 0;
      for (let crashes = 0; crashes < 7; crashes += 1) {
        const mortal = await start();
        const handle: typeof effect = async (session, message) => {
          if (message.key === 'b') return effect(session, message);
          tried += 1;
          // Let message b/1 commit before crashing. If every crash also interrupted b/1, that message would be parked
          // too.
          while ((await effects()).length === 0);
          mortal.die();
        };
        const taking = consumer(pattern, mortal, { name: `consumer ${crashes}`, handle }).then((c) => c.turn(20));
        await Promise.race([taking, mortal.died]);
      }
      assert.deepEqual(await parked(), ['a/1']);
      assert.equal(tried, 5);
      const last = await consumer(pattern, await start(), { name: 'last' });
      while ((await pending()) > 0) await last.turn(1);
      assert.deepEqual(await effects(), ['b/1']);
    },
  },
  {
    name: 'resumes parked messages in order once the cause is fixed',
    bug: ['message-inbox', ['AND parked ORDER BY number FOR UPDATE', 'AND parked ORDER BY number DESC FOR UPDATE']],
    async run(pattern) {
      await publish('a/1', 'a/2', 'a/3');
      const one = await consumer(pattern, await start(), { handle: failing('a/1') });
      await turns(one, 3);
      await publish('a/4');
      assert.deepEqual(await pattern.resumeParked(own.database, 'a', effect), [1, 2, 3]);
      await turns(one, 1);
      assert.deepEqual(await effects(), ['a/1', 'a/2', 'a/3', 'a/4']);
      assert.deepEqual(await parked(), []);
    },
  },
  {
    name: 'skips only the first parked message, and then resumes with the next',
    bug: [
      'message-inbox',
      [
        'if (rowCount === 1 && (await receive(session, [{ key, number }])).has(0)) return;',
        'if (rowCount === 1) return;',
      ],
    ],
    async run(pattern) {
      await publish('a/1', 'a/2');
      await turns(await consumer(pattern, await start(), { handle: failing('a/1') }), 2);
      await assert.rejects(pattern.skipParked(own.database, 'a', 2));
      await pattern.skipParked(own.database, 'a', 1);
      assert.deepEqual(await pattern.resumeParked(own.database, 'a', effect), [2]);
      assert.deepEqual(await effects(), ['a/2']);
    },
  },
  {
    name: 'does not strand a message that arrives while its key is being resumed',
    bug: ['message-inbox', ['ORDER BY number LIMIT 1 FOR UPDATE', 'ORDER BY number LIMIT 1']],
    async run(pattern) {
      await publish('a/1');
      const one = await consumer(pattern, await start(), { handle: failing('a/1') });
      await turns(one, 1);
      await publish('a/2');
      let taking: Promise<void> = Promise.resolve();
      await pattern.resumeParked(own.database, 'a', async (session, message) => {
        await effect(session, message);
        taking = turns(one, 1);
        // The consumer should block until this transaction ends. In the mutant, the consumer continues and parks the
        // next message.
        await Promise.race([waiting(), taking]);
      });
      await taking;
      assert.deepEqual(await effects(), ['a/1', 'a/2']);
    },
  },
  {
    name: 'does not count an attempt that failed with a transient error',
    bug: ['message-inbox', ["'40P01'", "'never'"]],
    async run(pattern) {
      await publish('a/1');
      let tries = 0;
      const handle: typeof effect = async (session, message) => {
        tries += 1;
        if (tries <= 5) await session.query("DO $$ BEGIN RAISE 'a deadlock' USING ERRCODE = '40P01'; END $$");
        await effect(session, message);
      };
      await turns(await consumer(pattern, await start(), { handle }), 1);
      assert.deepEqual(await effects(), ['a/1']);
    },
  },
  {
    name: 'does not count an attempt when the pool is exhausted and the handler never starts',
    bug: ['message-inbox', ['if (!tried || ', "tried ??= { errors: [], state: 'threw' };\n  if ("]],
    async run(pattern) {
      const pool = new pg.Pool({ ...servers.postgres.endpoint, max: 1, connectionTimeoutMillis: 1000 });
      const only = await pool.connect();
      try {
        // Only the `transaction` method uses the exhausted pool. Plain queries still work, so the test can detect an
        // inbox that wrongly records a failed attempt.
        const { transaction } = databaseOfPool(pool);
        const { take } = new pattern.Inbox({ ...own.database, transaction }, effect, { tries: 1 });
        const delivery = { message: { key: 'a', number: 1, payload: '' }, tried: 'here' } as const;
        assert.deepEqual(await take([delivery]), ['failed']);
        assert.equal((await own.database.query('SELECT FROM inbox_trouble')).rowCount, 0);
      } finally {
        only.release();
        await pool.end();
      }
    },
  },
  {
    name: 'does not count an attempt when the connection breaks during the handler',
    bug: ['message-inbox', [' || !tried.errors.every(isStatementError)', '']],
    async run(pattern) {
      const pool = new pg.Pool({ ...servers.postgres.endpoint });
      try {
        let tries = 0;
        const handle: typeof effect = async (session, message) => {
          tries += 1;
          const { rows } = await session.query<{ pid: number }>('SELECT pg_backend_pid() AS pid');
          // Close the socket without an error from the server, as a network failure would.
          if (tries <= 5) breakConnection(pool, rows[0]?.pid);
          await effect(session, message);
        };
        const { take } = new pattern.Inbox(databaseOfPool(pool), handle);
        const delivery = { message: { key: 'a', number: 1, payload: '' }, tried: 'here' } as const;
        for (let i = 0; i < 5; i += 1) assert.deepEqual(await take([delivery]), ['failed']);
        assert.deepEqual(await take([delivery]), ['done']);
        assert.deepEqual(await effects(), ['a/1']);
      } finally {
        await pool.end();
      }
    },
  },
  {
    name: 'tolerates the null entry that Redis 6.2 returns for a deleted pending message',
    bug: ['stream-consumer', ['claimed.filter((entry) => entry !== null)', 'claimed as RawEntry[]']],
    async run(pattern) {
      await publish('a/1');
      const { redis, database } = await start();
      const old = new Proxy(redis, {
        get: (target, name: keyof Redis) => {
          if (name !== 'xautoclaim') return target[name];
          return async (...args: Parameters<Redis['xautoclaim']>) => {
            const [next, entries] = (await target.xautoclaim(...args)) as [string, unknown[]];
            return [next, [null, ...entries]];
          };
        },
      });
      const one = await consumer(pattern, { redis: old, database } as Mortal);
      assert.equal(await one.turn(20).catch((error: Error) => error.message), 1);
    },
  },
  {
    name: 'clears the attempt count when a message finally succeeds',
    bug: ['message-inbox', ['if (tried) await', 'if (!noted) await']],
    async run(pattern) {
      await publish('a/1');
      let tries = 0;
      const handle: typeof effect = async (session, message) => {
        tries += 1;
        if (tries < 5) throw new Error('not yet');
        await effect(session, message);
      };
      await turns(await consumer(pattern, await start(), { handle }), 1);
      assert.deepEqual(await effects(), ['a/1']);
      const { rowCount } = await own.database.query('SELECT FROM inbox_trouble');
      assert.equal(rowCount, 0);
    },
  },
];

/** Breaks the pooled connection that has the given backend process ID. */
function breakConnection(pool: pg.Pool, pid: number | undefined): void {
  const clients = (pool as unknown as { readonly _clients: (pg.Client & { readonly processID: number })[] })._clients;
  clients.find(({ processID }) => processID === pid)?.connection.stream.destroy();
}

/** Counts the sessions that are waiting for a Postgres lock. */
async function waiters(): Promise<number> {
  return (await own.database.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount;
}

/** Resolves once a session is waiting for a Postgres lock. */
async function waiting(): Promise<void> {
  while ((await waiters()) === 0);
}

describe('message inbox', function () {
  this.timeout(30_000);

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
    handled = [];
  });
  afterEach(async () => {
    for (const mortal of started) mortal.die();
    started = [];
    await adminOf('postgres').reset(servers.postgres.endpoint);
    await adminOf('redis').reset(servers.redis.endpoint);
  });

  /** Creates the receiver's tables, using the schema from the given pattern or mutant. */
  const fill = ({ inboxTables }: Pattern): Promise<void> | undefined => {
    const effectTable = 'CREATE TABLE effect (id bigint GENERATED ALWAYS AS IDENTITY, message text NOT NULL);';
    return adminOf('postgres').fill?.(servers.postgres.endpoint, inboxTables + effectTable);
  };
  const reference = async (): Promise<Pattern> => ({
    ...(await import('../../../src/patterns/message-inbox.ts')),
    ...(await import('../../../src/patterns/stream-consumer.ts')),
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => {
      const pattern = await reference();
      await fill(pattern);
      await run(pattern);
    });
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const [file, ...bugs] = bug;
      const pattern = {
        ...(await reference()),
        ...(await mutantOf<Partial<Pattern>>(join(patterns, `${file}.ts`), bugs)),
      };
      await fill(pattern);
      await assert.rejects(run(pattern), assert.AssertionError);
    });
  }
});
