/**
 * Tests the fenced Redis lock. Each test case must pass against the real implementation and fail against a mutant (a
 * copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { Link } from '../../../src/servers/network/link.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { patternRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/redis-fenced-lock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/redis-fenced-lock.ts');
const place = processesRuntime();
const key = 'lock:a';
const ttl = 300;

let node: ServerNode;
let link: Link;
/** The holder's connection, which goes through the link. */
let redis: Redis;
/** The test's own connection, which bypasses the link. */
let control: Redis;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

const cases: readonly Case[] = [
  {
    name: 'issues a higher fencing token for each acquisition',
    bug: [["redis.call('incr', KEYS[2])", '1']],
    async run({ acquireFencedLock }) {
      const fences: number[] = [];
      for (let i = 0; i < 3; i++) {
        const lock = await acquireFencedLock(redis, key, { ttl });
        fences.push(lock.fence);
        assert.equal(await lock.release(), true);
      }
      assert.deepEqual(fences, [1, 2, 3]);
    },
  },
  {
    name: 'renews the lease for as long as the work takes',
    bug: [['this.#watch();\n  }\n\n  /**\n   * The time after', '}\n\n  /**\n   * The time after']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      let entered = false;
      const contender = acquireFencedLock(control, key, { ttl }).then((won) => {
        entered = true;
        return won;
      });
      await pause(3 * ttl);
      const [early, lost] = [entered, lock.lost.aborted];
      await lock.release();
      const second = await contender;
      await second.release();
      assert.deepEqual([early, lost], [false, false]);
    },
  },
  {
    name: "reports the lock as lost instead of renewing another client's lock",
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('pexpire', KEYS[1], ARGV[2])\nend\nreturn 0",
        "return redis.call('pexpire', KEYS[1], ARGV[2])",
      ],
    ],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      await control.set(key, 'another', 'PX', 10 * ttl);
      await aborted(lock.lost, 2 * ttl);
      assert.ok((await control.pttl(key)) > 2 * ttl);
    },
  },
  {
    name: 'recognizes its own lock after a lost response',
    bug: [["if redis.call('get', KEYS[1]) == ARGV[1] then\n  return {", 'if false then\n  return {']],
    async run({ acquireFencedLock }) {
      link.hold('replies');
      const acquiring = acquireFencedLock(redis, key, { ttl });
      while ((await control.get(key)) === null) await pause(2);
      link.sever();
      link.flow('replies');
      const lock = await acquiring;
      const { fence } = lock;
      await lock.release();
      assert.equal(fence, 1);
    },
  },
  {
    name: 'does not overestimate the remaining lease when a retry finds its own lock',
    bug: [["redis.call('pttl', KEYS[1])}", 'tonumber(ARGV[2])}']],
    async run({ acquireFencedLock }) {
      link.hold('replies');
      const acquiring = acquireFencedLock(redis, key, { ttl });
      while ((await control.get(key)) === null) await pause(2);
      while ((await control.pttl(key)) > ttl / 2) await pause(2);
      link.sever();
      link.flow('replies');
      const lock = await acquiring;
      const left = await control.pttl(key);
      const reported = lock.validUntil - performance.now();
      await lock.release();
      assert.ok(reported <= left + 1, `the client reports ${reported} ms remaining, but Redis reports ${left} ms`);
    },
  },
  {
    name: "does not release the next holder's lock after a long pause",
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('del', KEYS[1])\nend\nreturn 0",
        "return redis.call('del', KEYS[1])",
      ],
    ],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      // Block the whole process, including the watchdog, as a garbage collection pause would.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ttl + 100);
      await control.set(key, 'another', 'PX', 10 * ttl, 'NX');
      assert.equal(await lock.release(), false);
      assert.equal(await control.get(key), 'another');
    },
  },
  {
    name: 'uses its own clock to report the lock as lost when Redis does not respond',
    bug: [["if (performance.now() >= this.#validUntil) return this.#lose('its lease expired');", '']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      link.hold('replies');
      await aborted(lock.lost, 3 * ttl);
    },
  },
  {
    name: 'reports the loss when the lease expires, without waiting longer for a pending renewal',
    bug: [['Math.min(this.#ttl / 3, this.#validUntil - sent)', 'this.#ttl']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl: 4 * ttl });
      link.hold('replies');
      await aborted(lock.lost, 5 * ttl);
    },
  },
  {
    name: 'stops renewing on release, even if the release never reaches Redis',
    bug: [['if (!this.#ended) this.#watch();', 'this.#watch();']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      link.hold('replies');
      // Wait until a renewal is in flight. Redis has executed it, but the link is holding the response.
      for (let [before, left] = [ttl, ttl]; left <= before; ) [before, left] = [left, await control.pttl(key)];
      link.hold('requests');
      const releasing = assert.rejects(lock.release());
      link.sever();
      link.flow();
      await releasing;
      await pause(2 * ttl);
      assert.equal(await control.get(key), null);
    },
  },
  {
    name: 'stops renewing once the lock reaches its maximum age',
    bug: [['performance.now() < this.#renewUntil &&', 'true &&']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl, maximumAge: 2 * ttl });
      await aborted(lock.lost, 5 * ttl);
    },
  },
  {
    name: 'does not depend on the wall clock',
    bug: [['performance.now()', 'Date.now()']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      const now = Date.now;
      Date.now = () => now() + 3_600_000;
      try {
        await pause(ttl);
      } finally {
        Date.now = now;
      }
      assert.equal(lock.lost.aborted, false);
      assert.equal(await lock.release(), true);
    },
  },
];

describe('fenced Redis lock', function () {
  this.timeout(20_000);

  before(async () => {
    node = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  after(() => place.close());
  beforeEach(async () => {
    link = await Link.open('A>redis', () => node.endpoint);
    [redis, control] = await Promise.all([patternRedis(node.endpoint, link.port), patternRedis(node.endpoint)]);
  });
  afterEach(async () => {
    redis.disconnect();
    control.disconnect();
    await link.close();
    await adminOf('redis').reset(node.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/redis-fenced-lock.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});

/** Waits for the signal to abort, and fails the test if that takes longer than `limit` milliseconds. */
async function aborted(signal: AbortSignal, limit: number): Promise<void> {
  const end = performance.now() + limit;
  while (!signal.aborted && performance.now() < end) await pause(5);
  assert.ok(signal.aborted, `the signal did not abort within ${limit} ms`);
}
