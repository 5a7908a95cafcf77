/**
 * Tests Redlock on five Redis masters. Each test case must pass against the real implementation and fail against a
 * mutant (a copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import type { RedlockNode } from '../../../src/patterns/redlock.ts';
import { Link } from '../../../src/servers/network/link.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { patternRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/redlock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/redlock.ts');
const place = processesRuntime();
const key = 'lock:a';
const ttl = 1000;
// The default per-node timeout can be too short on a busy machine.
const once = { ttl, tries: 1, nodeLimit: 400 };
// This timeout is long enough to distinguish waiting for a frozen master from ordinary slowness.
const longTimeout = { ttl: 60_000, tries: 1, nodeLimit: 6000 };

let nodes: ServerNode[] = [];
let links: Link[] = [];
/** The client's connections, which go through the links. */
let masters: Redis[] = [];
/** The test's own connections, which bypass the links. */
let controls: Redis[] = [];

/** Returns the indexes of the masters that have the key. */
async function holders(): Promise<number[]> {
  const values = await Promise.all(controls.map((redis) => redis.get(key)));
  return values.flatMap((value, i) => (value === null ? [] : [i]));
}

/**
 * Waits until no master has the key.
 * @throws AssertionError if a master keeps the key.
 */
async function untilFree(): Promise<void> {
  for (let left = 100; left > 0 && (await holders()).length > 0; left -= 1) await pause(5);
  assert.deepEqual(await holders(), []);
}

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

const cases: readonly Case[] = [
  {
    name: 'requires a majority, and leaves no keys behind without one',
    bug: [['Math.floor(nodes.length / 2) + 1', '2']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const redis of controls.slice(0, 3)) await redis.set(key, 'another', 'PX', 10_000);
      await refused(acquireRedlock(masters, key, once), RedlockRefused);
      assert.deepEqual(await holders(), [0, 1, 2]);
    },
  },
  {
    name: 'releases the lock when only a minority granted it',
    bug: [['const undone = releaseOnAll(nodes, lock, responded, nodeLimit);', 'const undone = 0;']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const redis of controls.slice(0, 3)) await redis.set(key, 'another', 'PX', 10_000);
      await refused(acquireRedlock(masters, key, once), RedlockRefused);
      assert.deepEqual(await holders(), [0, 1, 2]);
    },
  },
  {
    name: 'acquires the lock without waiting for a frozen minority',
    bug: [['granted >= quorum(nodes) || (', '(']],
    async run({ acquireRedlock }) {
      for (const link of links.slice(0, 2)) link.hold('replies');
      const acquiring = acquireRedlock(masters, key, longTimeout);
      const limit = pause(longTimeout.nodeLimit / 2, undefined, { ref: false });
      assert.notEqual(
        await Promise.race([acquiring, limit]),
        undefined,
        'the client waited for masters that it does not need',
      );
      await (await acquiring).release();
    },
  },
  {
    name: 'fails cleanly when a majority is frozen',
    bug: [['setTimeout(() => setImmediate(count), limit);', 'setTimeout(() => {}, limit);']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const link of links.slice(0, 3)) link.hold('replies');
      const acquiring = acquireRedlock(masters, key, once);
      const late = pause(2000).then(() => assert.fail('the client kept waiting for unresponsive masters'));
      await Promise.race([refused(acquiring, RedlockRefused), late]);
      // The unresponsive masters also executed the release, although their responses never arrived.
      assert.deepEqual(await holders(), []);
    },
  },
  {
    name: 'releases the lock on unresponsive masters that may have granted it',
    bug: [['const releases = nodes.map(', 'const releases = nodes.slice(3).map(']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const link of links.slice(0, 3)) link.hold('replies');
      await refused(acquireRedlock(masters, key, once), RedlockRefused);
      assert.deepEqual(await holders(), []);
    },
  },
  {
    name: 'fails when slow masters take longer than the lease to respond',
    bug: [['&& performance.now() < lock.validUntil', '']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const link of links.slice(0, 3)) link.delay(200);
      await refused(acquireRedlock(masters, key, { ttl: 300, tries: 1, nodeLimit: 2000 }), RedlockRefused);
    },
  },
  {
    name: 'measures validity from before the request, minus an allowance for clock drift',
    bug: [['sent + ttl - drift(ttl) };', 'performance.now() + ttl };']],
    async run({ acquireRedlock }) {
      for (const link of links) link.delay(20);
      const before = performance.now();
      const lock = await acquireRedlock(masters, key, { ...once, nodeLimit: 500 });
      const { validUntil } = lock;
      await lock.release();
      assert.ok(validUntil <= before + ttl, `valid for ${validUntil - before} ms, but the lease is ${ttl} ms`);
    },
  },
  {
    name: 'works when two masters are down',
    bug: [['failed++;', 'return count();']],
    async run({ acquireRedlock }) {
      for (const redis of masters.slice(0, 2)) redis.disconnect();
      const lock = await acquireRedlock(masters, key, once).catch((error: Error) => assert.fail(error.message));
      assert.equal(lock.votes.granted, 3);
      await lock.release();
      assert.deepEqual(await holders(), []);
    },
  },
  {
    name: 'does not extend a lock that another client has taken over',
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('pexpire', KEYS[1], ARGV[2])\nend\nreturn 0",
        "return redis.call('pexpire', KEYS[1], ARGV[2])",
      ],
    ],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, once);
      for (const redis of controls.slice(0, 3)) await redis.set(key, 'another', 'PX', 10_000);
      const extended = await lock.extend(ttl);
      await lock.release();
      assert.equal(extended, false);
      assert.deepEqual(await holders(), [0, 1, 2]);
    },
  },
  {
    name: 'extends the validity when a majority accepts the extension',
    bug: [['if (nth === this.#extensionsSent) this.#validUntil = validUntil;', '']],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, once);
      const before = lock.validUntil;
      const extended = await lock.extend(5 * ttl);
      const { validUntil } = lock;
      await lock.release();
      assert.equal(extended, true);
      assert.ok(validUntil > before + 3 * ttl);
    },
  },
  {
    name: 'does not wait for a frozen master to acknowledge the release',
    bug: [
      ['if (released >= quorum(nodes)) resolve();', ''],
      ['releases.filter((_, i) => responded.has(nodes[i] as RedlockNode))', 'releases'],
    ],
    async run({ acquireRedlock }) {
      for (const link of links.slice(0, 2)) link.hold('replies');
      const lock = await acquireRedlock(masters, key, longTimeout);
      const limit = pause(longTimeout.nodeLimit / 2, 'the client waited for masters that it does not need', {
        ref: false,
      });
      assert.equal(await Promise.race([lock.release(), limit]), true);
      // The unresponsive masters still execute the release.
      await untilFree();
    },
  },
  {
    name: 'cleans up the healthy masters without waiting for a second timeout when a majority is frozen',
    bug: [['responded.has(nodes[i] as RedlockNode)', '!responded.has(nodes[i] as RedlockNode)']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const link of links.slice(0, 3)) link.cut();
      const nodeLimit = 1200;
      const began = performance.now();
      await refused(acquireRedlock(masters, key, { ttl: 10_000, nodeLimit }), RedlockRefused);
      const took = performance.now() - began;
      assert.ok(took < 1.5 * nodeLimit, `the attempt took ${took} ms`);
      assert.deepEqual(await holders(), []);
    },
  },
  {
    name: "waits for another client's lock while a minority is down",
    bug: [['(granted + open < quorum(nodes) && isConclusive)', 'granted + open < quorum(nodes)']],
    async run({ acquireRedlock }) {
      for (const redis of masters.slice(0, 2)) redis.disconnect();
      for (const redis of controls.slice(2)) await redis.set(key, 'another', 'PX', 300);
      const lock = await acquireRedlock(masters, key, { ttl, retry: 20, nodeLimit: 400 }).catch((error: Error) =>
        assert.fail(error.message),
      );
      await lock.release();
    },
  },
  {
    name: 'reports on release that the lock was already lost',
    bug: [['>= quorum(this.#nodes);\n  }', '>= 0;\n  }']],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, once);
      for (const redis of controls) await redis.set(key, 'another', 'PX', 10_000);
      assert.equal(await lock.release(), false);
      assert.deepEqual(await holders(), [0, 1, 2, 3, 4]);
    },
  },
  {
    name: 'relies on the lease to clean up a SET that arrives after the release',
    bug: [["node.set(key, token, 'PX', ttl, 'NX')", "node.set(key, token, 'PX', 1e9, 'NX')"]],
    async run({ acquireRedlock }) {
      const way = Promise.withResolvers<void>();
      const [first, ...others] = masters as [Redis, ...Redis[]];
      const late: RedlockNode = {
        set: (...args) => way.promise.then(() => first.set(...args)),
        eval: (...args) => first.eval(...args),
      };
      const lock = await acquireRedlock([late, ...others], key, once);
      await lock.release();
      way.resolve();
      while ((await holders()).length === 0) await pause(5);
      assert.deepEqual(await holders(), [0]);
      // A leftover key on one of five masters blocks no other client, and it eventually expires.
      const next = await acquireRedlock(masters, key, once);
      await next.release();
      const left = await controls[0]?.pttl(key);
      assert.ok(left !== undefined && left <= ttl, `the leftover key's TTL is ${left} ms`);
    },
  },
  {
    name: 'limits the number of extensions',
    bug: [['this.#extensions -= 1;', '']],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, { ...once, extensions: 2 });
      const extended = [await lock.extend(ttl), await lock.extend(ttl), await lock.extend(ttl)];
      await lock.release();
      assert.deepEqual(extended, [true, true, false]);
    },
  },
  {
    name: 'shortens the validity when the responses to a shorter extension are lost',
    bug: [['this.#validUntil = Math.min(this.#validUntil, validUntil);', '']],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, { ttl: 10_000, tries: 1, nodeLimit: 200 });
      for (const link of links) link.hold('replies');
      await lock.extend(400);
      const left = Math.max(...(await Promise.all(controls.map((redis) => redis.pttl(key)))));
      assert.ok(lock.validUntil <= performance.now() + left, `the validity exceeds the longest TTL of ${left} ms`);
    },
  },
  {
    name: 'stops acquiring on abort and leaves the lock free, even while the masters are unresponsive',
    bug: [["signal?.addEventListener('abort', count);", '']],
    async run({ acquireRedlock }) {
      for (const link of links) link.hold('replies');
      const cancellation = new AbortController();
      const { signal } = cancellation;
      const acquiring = acquireRedlock(masters, key, { ...longTimeout, signal }).catch((error: Error) => error.message);
      while ((await holders()).length < 5) await pause(2);
      cancellation.abort(new Error('enough'));
      assert.equal(await Promise.race([acquiring, pause(longTimeout.nodeLimit / 2, 'late', { ref: false })]), 'enough');
      await untilFree();
    },
  },
  {
    name: 'does not extend an expired lock, even if the masters still have the key',
    bug: [
      ['sent >= this.#validUntil || ', ''],
      [' || performance.now() >= this.#validUntil', ''],
    ],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, { ttl: 300, tries: 1, nodeLimit: 250 });
      for (const redis of controls) await redis.pexpire(key, 10_000);
      while (performance.now() < lock.validUntil) await pause(10);
      const extended = await lock.extend(ttl);
      await lock.release();
      assert.equal(extended, false);
    },
  },
];

describe('Redlock', function () {
  this.timeout(20_000);

  before(async () => {
    nodes = await Promise.all(
      Array.from({ length: 5 }, () => place.runtime.start(uniqueId('redis'), 'redis', startOptions())),
    );
  });
  after(() => place.close());
  beforeEach(async () => {
    links = await Promise.all(nodes.map((node, i) => Link.open(`A>redis-${i + 1}`, () => node.endpoint)));
    masters = await Promise.all(nodes.map(({ endpoint }, i) => patternRedis(endpoint, links[i]?.port)));
    controls = await Promise.all(nodes.map(({ endpoint }) => patternRedis(endpoint)));
  });
  afterEach(async () => {
    for (const redis of [...masters, ...controls]) redis.disconnect();
    await Promise.all(links.map((link) => link.close()));
    await Promise.all(nodes.map(({ endpoint }) => adminOf('redis').reset(endpoint)));
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/redlock.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});

/** Asserts that the acquisition fails with the given error class. */
async function refused(acquiring: Promise<unknown>, refusal: new (...args: never[]) => Error): Promise<void> {
  const error = await acquiring.then(
    () => assert.fail('the lock was granted'),
    (error: unknown) => error,
  );
  if (!(error instanceof refusal)) throw error;
}
