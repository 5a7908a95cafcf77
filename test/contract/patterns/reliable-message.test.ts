/**
 * Tests reliable messaging. Each test case must pass against the real implementation and fail against a mutant (a copy
 * with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { type Fate, Mortal, type Session } from './crashable-process.ts';

type Pattern = typeof import('../../../src/patterns/reliable-message.ts');

const file = join(import.meta.dirname, '../../../src/patterns/reliable-message.ts');
const place = processesRuntime();
const topic = 'transfers';

let servers: { postgres: ServerNode; redis: ServerNode };
let started: Mortal[] = [];
/**
 * A simulated process that runs the broker and responds to transaction status checks. No faults are injected into this
 * process.
 */
let own: Mortal;

async function start(fate?: Fate): Promise<Mortal> {
  const mortal = await Mortal.start({ postgres: servers.postgres.endpoint, redis: servers.redis.endpoint }, fate);
  started.push(mortal);
  return mortal;
}

/** Returns the payloads in the topic, in order. */
async function delivered(): Promise<string[]> {
  return (await own.redis.xrange(topic, '-', '+')).map(([, fields]) => fields[5] ?? '');
}

/** Returns the names of the committed changes. */
async function changes(): Promise<string[]> {
  const { rows } = await own.database.query<{ name: string }>('SELECT name FROM change ORDER BY id');
  return rows.map(({ name }) => name);
}

/** Counts the half messages that the broker stores, and those that it is still checking. */
async function halves(): Promise<{ kept: number; checked: number }> {
  const groups = await own.redis.xpending(`{${topic}}:half`, 'checks').catch(() => [0]);
  return { kept: await own.redis.xlen(`{${topic}}:half`), checked: Number((groups as [number])[0]) };
}

const change =
  (name: string) =>
  async (session: Session): Promise<void> => {
    await session.query('INSERT INTO change (name) VALUES ($1)', [name]);
  };

/** Sends a message from the given process, in a transaction that makes a change with the same name. */
function send(pattern: Pattern, { database, redis }: Mortal, name: string, work = change(name)): Promise<void> {
  return pattern.sendInTransaction(database, new pattern.TransactionBroker(redis, topic), name, work, `id of ${name}`);
}

/** Options that make the broker check the status of every half message in every round, without any delay. */
const atOnce = { name: 'broker', first: 0, interval: 0 };

/** Runs one round of transaction status checks. */
async function check(pattern: Pattern, options: object = {}, ask?: () => Promise<never>): Promise<void> {
  const broker = new pattern.TransactionBroker(own.redis, topic);
  await broker.open();
  await broker.check(ask ?? ((id) => pattern.checkTransaction(own.database, id)), { ...atOnce, ...options });
}

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

/** Pauses a process at any command boundary that matches the `wanted` predicate. Call `letGo` to resume the process. */
function stopAt(wanted: (place: string) => boolean): { fate: Fate; reached: Promise<void>; letGo: () => void } {
  const reached = Promise.withResolvers<void>();
  const resume = Promise.withResolvers<void>();
  const at: Fate['at'] = (place) => {
    if (!wanted(place)) return undefined;
    reached.resolve();
    return resume.promise;
  };
  return { fate: { at }, reached: reached.promise, letGo: resume.resolve };
}

/** Asserts that the delivered messages match the committed changes, and that no half messages remain. */
async function assertConsistent(why: string): Promise<void> {
  assert.deepEqual((await delivered()).sort(), (await changes()).sort(), why);
  assert.deepEqual(await halves(), { kept: 0, checked: 0 }, why);
}

async function everyBoundary(pattern: Pattern): Promise<void> {
  for (let diesAt = 1; ; diesAt += 1) {
    const producer = await start({ diesAt });
    const sent = send(pattern, producer, `order-${diesAt}`);
    const survived = await Promise.race([producer.died.then(() => false), sent.then(() => true)]);
    // The crashed producer's transaction may still be open in Postgres. Repeat the status check until the transaction
    // ends.
    const until = performance.now() + 3000;
    do {
      await check(pattern, { checks: 1_000_000 });
      if (performance.now() > until) assert.fail(`a half message remains after a crash at boundary ${diesAt}`);
    } while ((await halves()).kept > 0);
    await assertConsistent(`crashed at boundary ${diesAt}`);
    // The producer sends six commands, so there are 12 command boundaries. It first sends the half message. It then
    // runs BEGIN, writes the status row, makes the change and runs COMMIT. Finally, it commits the message on the
    // broker.
    if (survived) return assert.equal(diesAt, 13);
  }
}

const cases: readonly Case[] = [
  {
    name: 'delivers the message when the local transaction commits',
    bug: [["if ARGV[3] == 'commit' then", "if ARGV[3] == 'committed' then"]],
    async run(pattern) {
      await send(pattern, await start(), 'order');
      assert.deepEqual(await delivered(), ['order']);
      await assertConsistent('right after sending');
    },
  },
  {
    name: 'delivers nothing before the local transaction has committed',
    bug: [['xadd(this.#half,', 'xadd(this.topic,']],
    async run(pattern) {
      const stopped = stopAt((place) => place === 'before COMMIT');
      const sending = send(pattern, await start(stopped.fate), 'order');
      await stopped.reached;
      assert.deepEqual(await delivered(), []);
      stopped.letGo();
      await sending;
      assert.deepEqual(await delivered(), ['order']);
    },
  },
  {
    name: 'discards the message without a status check when the local transaction fails',
    bug: [['if (!worked) await', 'if (worked) await']],
    async run(pattern) {
      const failing = send(pattern, await start(), 'order', async () => {
        throw new Error('no money');
      });
      await assert.rejects(failing, /no money/);
      await assertConsistent('after the failure');
    },
  },
  {
    name: 'delivers if and only if the transaction committed, when the producer crashes at any point',
    bug: [
      [
        'if ((await session.query(beginStatement, [id])).rowCount === 0) throw new TransactionRefused(id);\n      const made = await work(session);',
        'const made = await work(session);',
      ],
    ],
    run: everyBoundary,
  },
  {
    name: "delivers after a status check when the producer's decision never arrives",
    bug: [["if (state === 'committed') await this.#decide(half, 'commit');", "if (state === 'committed') return;"]],
    run: everyBoundary,
  },
  {
    name: 'discards the message when its transaction never started',
    bug: [
      [
        "else if (state === 'rolled-back') await this.#decide(half, 'rollback');",
        "else if (state === 'rolled-back') await this.#decide(half, 'commit');",
      ],
    ],
    run: everyBoundary,
  },
  {
    name: 'keeps the message when the response to COMMIT is lost',
    bug: [['if (!worked) await', 'await']],
    async run(pattern) {
      const producer = await start();
      const database = {
        transaction: async <T>(work: (session: Session) => Promise<T>): Promise<T> => {
          await producer.database.transaction(work);
          throw new Error('Connection terminated unexpectedly');
        },
      };
      const broker = new pattern.TransactionBroker(producer.redis, topic);
      await assert.rejects(pattern.sendInTransaction(database, broker, 'order', change('order')), /terminated/);
      await check(pattern);
      assert.deepEqual(await changes(), ['order']);
      await assertConsistent('after the check');
    },
  },
  {
    name: "reports a running transaction's status as unknown",
    bug: [["if (!rows[0]?.over) return 'unknown';", '']],
    async run(pattern) {
      const stopped = stopAt((place) => place === 'before COMMIT');
      const sending = send(pattern, await start(stopped.fate), 'order');
      await stopped.reached;
      const state = await Promise.race([
        pattern.checkTransaction(own.database, 'id of order'),
        waiting().then(() => 'the check blocked on the transaction'),
      ]);
      stopped.letGo();
      assert.equal(state, 'unknown');
      await sending;
      assert.equal(await pattern.checkTransaction(own.database, 'id of order'), 'committed');
      await assertConsistent('at the end');
    },
  },
  {
    name: "reports the status as unknown from the transaction's first statement onward",
    bug: [['SELECT pg_advisory_xact_lock(', 'SELECT abs(']],
    async run(pattern) {
      const stopped = stopAt((place) => place.startsWith('before INSERT INTO change'));
      const sending = send(pattern, await start(stopped.fate), 'order');
      await stopped.reached;
      const state = await Promise.race([
        pattern.checkTransaction(own.database, 'id of order'),
        waiting().then(() => 'the check blocked on the transaction'),
      ]);
      stopped.letGo();
      await sending;
      assert.equal(state, 'unknown');
    },
  },
  {
    name: 'rejects a transaction that starts after a status check has rolled it back',
    bug: [
      ['ON CONFLICT DO NOTHING",\n      [id],', 'ON CONFLICT DO NOTHING",\n      [id + 1],'],
      ["?? 'unknown'", "?? 'rolled-back'"],
    ],
    async run(pattern) {
      const stopped = stopAt((place) => place === 'before BEGIN');
      const sending = send(pattern, await start(stopped.fate), 'order').then(
        () => 'sent',
        (error: unknown) => (error instanceof pattern.TransactionRefused ? 'refused' : String(error)),
      );
      await stopped.reached;
      await check(pattern);
      stopped.letGo();
      assert.equal(await sending, 'refused');
      assert.deepEqual(await changes(), []);
      await assertConsistent('at the end');
    },
  },
  {
    name: 'applies only the first decision for a message',
    bug: [
      [
        'if not entry then return 0 end',
        "if not entry then entry = {'', {'key', 'k', 'number', '1', 'payload', 'order'}} end",
      ],
    ],
    async run(pattern) {
      const broker = new pattern.TransactionBroker(own.redis, topic);
      const half = await broker.prepare('id', 'order');
      assert.equal(await broker.commit(half), true);
      assert.equal(await broker.commit(half), false);
      assert.equal(await broker.rollback(half), false);
      assert.deepEqual(await delivered(), ['order']);
    },
  },
  {
    name: 'parks and lists a message whose status is still unknown after the last check',
    bug: [['nth >= checks', 'nth > 2 * checks']],
    async run(pattern) {
      const stopped = stopAt((place) => place === 'before COMMIT');
      const sending = send(pattern, await start(stopped.fate), 'order');
      await stopped.reached;
      let asked = 0;
      for (let round = 0; round < 20; round += 1) {
        const broker = new pattern.TransactionBroker(own.redis, topic);
        await broker.open();
        const ask = (id: string) => {
          asked += 1;
          return pattern.checkTransaction(own.database, id);
        };
        await broker.check(ask, { ...atOnce, checks: 15 });
      }
      const broker = new pattern.TransactionBroker(own.redis, topic);
      assert.deepEqual(Object.values(await broker.parked()), ['id of order']);
      assert.equal(asked, 15);
      assert.deepEqual(await halves(), { kept: 1, checked: 0 });
      assert.deepEqual(await delivered(), []);
      // When the producer resumes, it can still commit the parked message.
      stopped.letGo();
      await sending;
      assert.deepEqual(await broker.parked(), {});
      await assertConsistent('at the end');
    },
  },
  {
    name: 'does not discard a message whose status is still unknown after the last check',
    bug: [["await this.#decide(half, 'park');", "await this.#decide(half, 'rollback');"]],
    async run(pattern) {
      const stopped = stopAt((place) => place === 'before COMMIT');
      const sending = send(pattern, await start(stopped.fate), 'order');
      await stopped.reached;
      await check(pattern, { checks: 1 });
      stopped.letGo();
      await sending;
      await assertConsistent('at the end');
      assert.deepEqual(await delivered(), ['order']);
    },
  },
  {
    name: 'treats the status as unknown when a check times out or fails',
    bug: [
      ["orElse('unknown'", "orElse('rolled-back'"],
      ['pause(timeout,', 'pause(1e6,'],
    ],
    async run(pattern) {
      await new pattern.TransactionBroker(own.redis, topic).prepare('id', 'order');
      await check(pattern, {}, () => Promise.reject(new Error('orders is down')));
      assert.equal((await halves()).kept, 1);
      await check(pattern, { timeout: 20 }, () => new Promise(() => {}));
      assert.equal((await halves()).kept, 1);
      await check(pattern);
      await assertConsistent('at the end');
    },
  },
  {
    name: 'waits for the initial delay before the first check, and for the interval between checks',
    bug: [
      ['(deliveries === 1 ? first : interval)', 'Math.min(first, interval)'],
      ['nth === 1 ? first : interval', 'Math.min(first, interval)'],
    ],
    async run(pattern) {
      const broker = new pattern.TransactionBroker(own.redis, topic);
      await broker.open();
      await broker.prepare('id', 'order');
      let asked = 0;
      const ask = async () => {
        asked += 1;
        return 'unknown' as const;
      };
      await broker.check(ask, { name: 'broker', first: 60_000, interval: 0 });
      assert.equal(asked, 0);
      await broker.check(ask, { name: 'broker', first: 0, interval: 60_000 });
      assert.equal(asked, 1);
      await broker.check(ask, { name: 'broker', first: 0, interval: 60_000 });
      assert.equal(asked, 1);
    },
  },
  {
    name: 'checks each message once when two brokers run concurrently',
    bug: [['nth === 1 ? first : interval, half', '0, half']],
    async run(pattern) {
      const broker = new pattern.TransactionBroker(own.redis, topic);
      await broker.open();
      await Promise.all(['a', 'b', 'c', 'd'].map((id) => broker.prepare(id, 'order')));
      // The broker reads the half messages, but it is too early to check their status.
      await broker.check(async () => 'unknown', { name: 'one', first: 60_000, interval: 60_000 });
      let asked = 0;
      const ask = async () => {
        asked += 1;
        return 'unknown' as const;
      };
      const until = performance.now() + 3000;
      const idle = async () =>
        ((await own.redis.xpending(`{${topic}}:half`, 'checks', 'IDLE', 40, '-', '+', 9)) as []).length;
      while ((await idle()) < 4) if (performance.now() > until) assert.fail('the half messages never became due');
      // Pause both brokers before XCLAIM, so that they compete for the same four messages.
      const stops = [1, 2].map(() => stopAt((place) => place === 'before xclaim'));
      const checks = stops.map(async ({ fate }, i) => {
        const { redis } = await start(fate);
        const due = { name: `broker ${i}`, first: 40, interval: 60_000 };
        await new pattern.TransactionBroker(redis, topic).check(ask, due);
      });
      await Promise.all(stops.map(({ reached }) => reached));
      for (const { letGo } of stops) letGo();
      await Promise.all(checks);
      assert.equal(asked, 4);
    },
  },
  {
    name: 'checks every half message when there is more than one page',
    bug: [['halves.length === page ?', 'halves.length > page ?']],
    async run(pattern) {
      const broker = new pattern.TransactionBroker(own.redis, topic);
      await broker.open();
      await Promise.all(Array.from({ length: 250 }, (_, i) => broker.prepare(`id ${i}`, 'order')));
      let asked = 0;
      const ask = async () => {
        asked += 1;
        return 'committed' as const;
      };
      await broker.check(ask, atOnce);
      assert.equal(asked, 250);
      assert.equal((await delivered()).length, 250);
    },
  },
];

/** Resolves once a session is waiting for a Postgres lock. */
async function waiting(): Promise<void> {
  const hasNoWaiters = async () => (await own.database.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount === 0;
  while (await hasNoWaiters());
}

describe('reliable messaging', function () {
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
    const { transactionTable } = (await import('../../../src/patterns/reliable-message.ts')) as Pattern;
    const changeTable = 'CREATE TABLE change (id bigint GENERATED ALWAYS AS IDENTITY, name text NOT NULL);';
    await adminOf('postgres').fill?.(servers.postgres.endpoint, transactionTable + changeTable);
    own = await start();
  });
  afterEach(async () => {
    for (const mortal of started) mortal.die();
    started = [];
    await adminOf('postgres').reset(servers.postgres.endpoint);
    await adminOf('redis').reset(servers.redis.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/reliable-message.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});
