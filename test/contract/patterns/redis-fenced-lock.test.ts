/** The cases that a fenced lock on Redis has to handle, each on the pattern and on twins that do not. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { Link } from '../../../src/network/link.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { patternRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/redis-fenced-lock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/redis-fenced-lock.ts');
const place = processesRuntime();
const key = 'lock:a';
const ttl = 300;

let node: ServerNode;
let link: Link;
/** The holder's connection, through a link. */
let redis: Redis;
/** The test's own, beside it. */
let beside: Redis;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

const cases: readonly Case[] = [
  {
    name: 'gives each grant a higher token',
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
    name: 'keeps the lock for as long as the work takes',
    bug: [['this.#watch();\n  }\n\n  /** Until', '}\n\n  /** Until']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      let entered = false;
      const rival = acquireFencedLock(beside, key, { ttl }).then((won) => {
        entered = true;
        return won;
      });
      await pause(3 * ttl);
      const [early, lost] = [entered, lock.lost.aborted];
      await lock.release();
      const second = await rival;
      await second.release();
      assert.deepEqual([early, lost], [false, false]);
    },
  },
  {
    name: 'does not keep another’s lock, and tells that its own is lost',
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('pexpire', KEYS[1], ARGV[2])\nend\nreturn 0",
        "return redis.call('pexpire', KEYS[1], ARGV[2])",
      ],
    ],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      await beside.set(key, 'another', 'PX', 10 * ttl);
      await aborted(lock.lost, 2 * ttl);
      assert.ok((await beside.pttl(key)) > 2 * ttl);
    },
  },
  {
    name: 'finds its own lock when the reply was lost',
    bug: [["if redis.call('get', KEYS[1]) == ARGV[1] then\n  return {", 'if false then\n  return {']],
    async run({ acquireFencedLock }) {
      link.hold('replies');
      const asking = acquireFencedLock(redis, key, { ttl });
      while ((await beside.get(key)) === null) await pause(2);
      link.sever();
      link.flow('replies');
      const lock = await asking;
      const { fence } = lock;
      await lock.release();
      assert.equal(fence, 1);
    },
  },
  {
    name: 'does not say that it has longer than Redis says, when it finds late that it has it',
    bug: [["redis.call('pttl', KEYS[1])}", 'tonumber(ARGV[2])}']],
    async run({ acquireFencedLock }) {
      link.hold('replies');
      const asking = acquireFencedLock(redis, key, { ttl });
      while ((await beside.get(key)) === null) await pause(2);
      while ((await beside.pttl(key)) > ttl / 2) await pause(2);
      link.sever();
      link.flow('replies');
      const lock = await asking;
      const left = await beside.pttl(key);
      const said = lock.validUntil - performance.now();
      await lock.release();
      assert.ok(said <= left + 1, `it says ${said} ms, and Redis ${left}`);
    },
  },
  {
    name: 'leaves the next holder’s lock alone when it comes back from a long pause',
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('del', KEYS[1])\nend\nreturn 0",
        "return redis.call('del', KEYS[1])",
      ],
    ],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      // A pause of the whole process, as a garbage collection's: not even its watchdog runs.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ttl + 100);
      await beside.set(key, 'another', 'PX', 10 * ttl, 'NX');
      assert.equal(await lock.release(), false);
      assert.equal(await beside.get(key), 'another');
    },
  },
  {
    name: 'tells by its own clock that it is lost when Redis does not answer',
    bug: [["if (performance.now() >= this.#validUntil) return this.#lose('its lease has run out');", '']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      link.hold('replies');
      await aborted(lock.lost, 3 * ttl);
    },
  },
  {
    name: 'tells at the end of the lease, not a renewal’s patience later',
    bug: [['Math.min(this.#ttl / 3, this.#validUntil - sent)', 'this.#ttl']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl: 4 * ttl });
      link.hold('replies');
      await aborted(lock.lost, 5 * ttl);
    },
  },
  {
    name: 'does not renew a lock that it is giving back, also when Redis never hears of that',
    bug: [['if (!this.#ended) this.#watch();', 'this.#watch();']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl });
      link.hold('replies');
      // Until a renewal is under way: Redis has heard of it, and the answer is held.
      for (let [before, left] = [ttl, ttl]; left <= before; ) [before, left] = [left, await beside.pttl(key)];
      link.hold('requests');
      const giving = assert.rejects(lock.release());
      link.sever();
      link.flow();
      await giving;
      await pause(2 * ttl);
      assert.equal(await beside.get(key), null);
    },
  },
  {
    name: 'lets go of a lock that was held too long',
    bug: [['performance.now() < this.#renewUntil &&', 'true &&']],
    async run({ acquireFencedLock }) {
      const lock = await acquireFencedLock(redis, key, { ttl, maximumAge: 2 * ttl });
      await aborted(lock.lost, 5 * ttl);
    },
  },
  {
    name: 'does not go by the wall clock',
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

describe('a fenced lock on Redis', function () {
  this.timeout(20_000);

  before(async () => {
    node = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  after(() => place.close());
  beforeEach(async () => {
    link = await Link.open('A>redis', () => node.endpoint);
    [redis, beside] = await Promise.all([patternRedis(node.endpoint, link.port), patternRedis(node.endpoint)]);
  });
  afterEach(async () => {
    redis.disconnect();
    beside.disconnect();
    await link.close();
    await adminOf('redis').reset(node.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/redis-fenced-lock.ts')));
    itOnMutant(`${name}: its twin does not`, async () => {
      const twin = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(twin), assert.AssertionError);
    });
  }
});

/** Resolves when a signal is aborted; fails the test when that takes longer, ms. */
async function aborted(signal: AbortSignal, limit: number): Promise<void> {
  const end = performance.now() + limit;
  while (!signal.aborted && performance.now() < end) await pause(5);
  assert.ok(signal.aborted, `it was not told within ${limit} ms`);
}
