/** The cases that a lock on one Redis has to handle, with a connection as people make it, each on the pattern and on twins that do not. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { Link } from '../../../src/network/link.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { plainRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/redis-lock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/redis-lock.ts');
const place = processesRuntime();
const key = 'lock:a';
/** A lease that no test waits for. */
const ttl = 20_000;

let node: ServerNode;
let link: Link;
let redis: Redis;
let beside: Redis;
/** Ends what a twin would wait for without end. */
let over: AbortController;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

/** Fails the test when it does not come in a fraction of the lease. */
function soon<T>(work: Promise<T>): Promise<T> {
  const late = pause(ttl / 4, undefined, { ref: false }).then(() => assert.fail('it waits for the end of a lease'));
  return Promise.race([work, late]);
}

/** Resolves when the key is as it is wanted. */
async function until(isWanted: (value: string | null) => boolean): Promise<void> {
  const wanted = async (): Promise<void> => {
    while (!isWanted(await beside.get(key))) await pause(2);
  };
  await soon(wanted());
}

const cases: readonly Case[] = [
  {
    name: 'is one client’s at a time, and the next one’s after its release',
    bug: [
      ["'PX', ttl, 'NX'", "'PX', ttl"],
      ["ARGV[1], 'NX', 'PX'", "ARGV[1], 'PX'"],
    ],
    async run({ acquireRedisLock, releaseRedisLock }) {
      const first = await acquireRedisLock(redis, key, { ttl });
      let entered = false;
      const second = acquireRedisLock(beside, key, { ttl, retry: 5, signal: over.signal }).then((lease) => {
        entered = true;
        return lease;
      });
      await pause(50);
      assert.equal(entered, false, 'two have it');
      assert.equal(await releaseRedisLock(redis, first), true);
      assert.equal(await releaseRedisLock(beside, await soon(second)), true);
    },
  },
  {
    name: 'is its own again when ioredis sends a request for it twice',
    bug: [["return redis.call('pttl', KEYS[1])", 'return 0']],
    async run({ acquireRedisLock, releaseRedisLock }) {
      link.hold('replies');
      const asking = acquireRedisLock(redis, key, { ttl, signal: over.signal });
      await until((value) => value !== null);
      link.sever();
      link.flow();
      const lease = await soon(asking);
      assert.equal(await releaseRedisLock(redis, lease), true);
    },
  },
  {
    name: 'does not say that it has longer than Redis says, when a request was long on its way',
    bug: [["return redis.call('pttl', KEYS[1])", 'return tonumber(ARGV[2])']],
    async run({ acquireRedisLock }) {
      const lease = 1000;
      link.cut();
      const asking = acquireRedisLock(redis, key, { ttl: lease, retry: 5, signal: over.signal });
      await pause(0.8 * lease);
      // It is granted now, and nobody hears of it before it was given up.
      link.flow('requests');
      await pause(0.2 * lease);
      link.flow('replies');
      const { validUntil } = await soon(asking);
      const left = await beside.pttl(key);
      assert.ok(validUntil <= performance.now() + left + 1, `${validUntil - performance.now()} ms, not ${left}`);
    },
  },
  {
    name: 'is not waited for any longer than the signal lets it, and is free then, though Redis was silent',
    bug: [['redis.eval(releaseScript, 1, key, token).catch(() => {});', '']],
    async run({ acquireRedisLock }) {
      const patience = new AbortController();
      link.hold('replies');
      const asking = acquireRedisLock(redis, key, { ttl, signal: patience.signal });
      await until((value) => value !== null);
      patience.abort(new Error('enough'));
      await soon(assert.rejects(asking, { message: 'enough' }));
      link.flow();
      await until((value) => value === null);
    },
  },
  {
    name: 'is not given back for longer than the signal lets it, while Redis is silent',
    bug: [
      ['if (signal?.aborted) giveUp();', ''],
      ["signal?.addEventListener('abort', giveUp);", ''],
    ],
    async run({ acquireRedisLock, releaseRedisLock }) {
      const lease = await acquireRedisLock(redis, key, { ttl });
      link.hold('replies');
      const patience = AbortSignal.timeout(50);
      const reason = await soon(releaseRedisLock(redis, lease, patience).catch((error: Error) => error.name));
      assert.equal(reason, 'TimeoutError');
    },
  },
  {
    name: 'is not waited for where Redis will always say no',
    bug: [["error.name === 'ReplyError'", "error.name === ''"]],
    async run({ acquireRedisLock }) {
      await beside.lpush(key, 'a list');
      const refused = acquireRedisLock(redis, key, { ttl, signal: over.signal });
      assert.match(await soon(refused.then(String, String)), /WRONGTYPE/);
    },
  },
  {
    name: 'leaves the next holder’s lock alone when it comes late',
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('del', KEYS[1])\nend\nreturn 0",
        "return redis.call('del', KEYS[1])",
      ],
    ],
    async run({ acquireRedisLock, releaseRedisLock }) {
      const lease = await acquireRedisLock(redis, key, { ttl });
      await beside.set(key, 'another', 'PX', ttl);
      assert.equal(await releaseRedisLock(redis, lease), false);
      assert.equal(await beside.get(key), 'another');
    },
  },
];

describe('a lock on one Redis', function () {
  this.timeout(30_000);

  before(async () => {
    node = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  after(() => place.close());
  beforeEach(async () => {
    over = new AbortController();
    link = await Link.open('A>redis', () => node.endpoint);
    [redis, beside] = await Promise.all([plainRedis(node.endpoint, link.port), plainRedis(node.endpoint)]);
  });
  afterEach(async () => {
    over.abort();
    redis.disconnect();
    beside.disconnect();
    await link.close();
    await adminOf('redis').reset(node.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/redis-lock.ts')));
    itOnMutant(`${name}: its twin does not`, async () => {
      const twin = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(twin), assert.AssertionError);
    });
  }
});
