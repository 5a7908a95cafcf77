/**
 * Tests the single-server Redis lock with a default ioredis client. Each test case must pass against the real
 * implementation and fail against a mutant (a copy with a deliberate bug).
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
import { plainRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/redis-lock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/redis-lock.ts');
const place = processesRuntime();
const key = 'lock:a';
/** Lease duration in milliseconds. No test waits long enough for this lease to expire. */
const ttl = 20_000;

let node: ServerNode;
let link: Link;
let redis: Redis;
let control: Redis;
/** Aborted after each test, to stop a mutant that would otherwise wait forever. */
let over: AbortController;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

/** Fails the test if `work` takes longer than a quarter of the lease. */
function soon<T>(work: Promise<T>): Promise<T> {
  const late = pause(ttl / 4, undefined, { ref: false }).then(() =>
    assert.fail('timed out after a quarter of the lease'),
  );
  return Promise.race([work, late]);
}

/** Waits until the key's value satisfies the predicate. */
async function until(isWanted: (value: string | null) => boolean): Promise<void> {
  const wanted = async (): Promise<void> => {
    while (!isWanted(await control.get(key))) await pause(2);
  };
  await soon(wanted());
}

const cases: readonly Case[] = [
  {
    name: 'admits one client at a time, and admits the next after a release',
    bug: [
      ["'PX', ttl, 'NX'", "'PX', ttl"],
      ["ARGV[1], 'NX', 'PX'", "ARGV[1], 'PX'"],
    ],
    async run({ acquireRedisLock, releaseRedisLock }) {
      const first = await acquireRedisLock(redis, key, { ttl });
      let entered = false;
      const second = acquireRedisLock(control, key, { ttl, retry: 5, signal: over.signal }).then((lease) => {
        entered = true;
        return lease;
      });
      await pause(50);
      assert.equal(entered, false, 'two clients hold the lock at the same time');
      assert.equal(await releaseRedisLock(redis, first), true);
      assert.equal(await releaseRedisLock(control, await soon(second)), true);
    },
  },
  {
    name: 'recognizes its own lock when ioredis resends the request',
    bug: [["return redis.call('pttl', KEYS[1])", 'return 0']],
    async run({ acquireRedisLock, releaseRedisLock }) {
      link.hold('replies');
      const acquiring = acquireRedisLock(redis, key, { ttl, signal: over.signal });
      await until((value) => value !== null);
      link.sever();
      link.flow();
      const lease = await soon(acquiring);
      assert.equal(await releaseRedisLock(redis, lease), true);
    },
  },
  {
    name: 'does not overestimate the remaining lease after a delayed request',
    bug: [["return redis.call('pttl', KEYS[1])", 'return tonumber(ARGV[2])']],
    async run({ acquireRedisLock }) {
      const lease = 1000;
      link.cut();
      const acquiring = acquireRedisLock(redis, key, { ttl: lease, retry: 5, signal: over.signal });
      await pause(0.8 * lease);
      // Redis grants the lock here, but the response arrives only after the attempt has timed out.
      link.flow('requests');
      await pause(0.2 * lease);
      link.flow('replies');
      const { validUntil } = await soon(acquiring);
      const left = await control.pttl(key);
      assert.ok(
        validUntil <= performance.now() + left + 1,
        `the client reports ${validUntil - performance.now()} ms remaining, but Redis reports ${left} ms`,
      );
    },
  },
  {
    name: 'stops acquiring on abort and leaves the lock free, even while Redis is unresponsive',
    bug: [['redis.eval(releaseScript, 1, key, token).catch(() => {});', '']],
    async run({ acquireRedisLock }) {
      const cancellation = new AbortController();
      link.hold('replies');
      const acquiring = acquireRedisLock(redis, key, { ttl, signal: cancellation.signal });
      await until((value) => value !== null);
      cancellation.abort(new Error('enough'));
      await soon(assert.rejects(acquiring, { message: 'enough' }));
      link.flow();
      await until((value) => value === null);
    },
  },
  {
    name: 'stops waiting for a release on abort while Redis is unresponsive',
    bug: [
      ['if (signal?.aborted) giveUp();', ''],
      ["signal?.addEventListener('abort', giveUp);", ''],
    ],
    async run({ acquireRedisLock, releaseRedisLock }) {
      const lease = await acquireRedisLock(redis, key, { ttl });
      link.hold('replies');
      const cancellation = AbortSignal.timeout(50);
      const reason = await soon(releaseRedisLock(redis, lease, cancellation).catch((error: Error) => error.name));
      assert.equal(reason, 'TimeoutError');
    },
  },
  {
    name: 'does not retry after a permanent Redis error',
    bug: [["error.name === 'ReplyError'", "error.name === ''"]],
    async run({ acquireRedisLock }) {
      await control.lpush(key, 'a list');
      const refused = acquireRedisLock(redis, key, { ttl, signal: over.signal });
      assert.match(await soon(refused.then(String, String)), /WRONGTYPE/);
    },
  },
  {
    name: "does not delete the next holder's lock on a late release",
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('del', KEYS[1])\nend\nreturn 0",
        "return redis.call('del', KEYS[1])",
      ],
    ],
    async run({ acquireRedisLock, releaseRedisLock }) {
      const lease = await acquireRedisLock(redis, key, { ttl });
      await control.set(key, 'another', 'PX', ttl);
      assert.equal(await releaseRedisLock(redis, lease), false);
      assert.equal(await control.get(key), 'another');
    },
  },
];

describe('Redis lock', function () {
  this.timeout(30_000);

  before(async () => {
    node = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  after(() => place.close());
  beforeEach(async () => {
    over = new AbortController();
    link = await Link.open('A>redis', () => node.endpoint);
    [redis, control] = await Promise.all([plainRedis(node.endpoint, link.port), plainRedis(node.endpoint)]);
  });
  afterEach(async () => {
    over.abort();
    redis.disconnect();
    control.disconnect();
    await link.close();
    await adminOf('redis').reset(node.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/redis-lock.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});
