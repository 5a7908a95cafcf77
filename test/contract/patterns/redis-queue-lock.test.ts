/**
 * Tests the Redis queue lock. Each test case must pass against the real implementation and fail against a mutant (a
 * copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import type { QueueLock, QueueLockOptions, QueueLocks } from '../../../src/patterns/redis-queue-lock.ts';
import { Link } from '../../../src/servers/network/link.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { patternRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/redis-queue-lock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/redis-queue-lock.ts');
const place = processesRuntime();
const key = 'lock:a';
const queue = '{lock:a}:queue';
const ttl = 600;
/**
 * The time limit for passing the lock to the next client, in milliseconds. The limit allows for a few round trips but
 * is shorter than a lease.
 */
const soon = ttl / 2;

/** A client with a command connection and a subscriber connection. Each connection goes through a separate link. */
class Client {
  readonly locks: QueueLocks;
  readonly redis: Redis;
  readonly subscriber: Redis;
  readonly links: { readonly redis: Link; readonly subscriber: Link };
  requests = 0;

  constructor(pattern: Pattern, redis: Redis, subscriber: Redis, links: Client['links']) {
    this.redis = redis;
    this.subscriber = subscriber;
    this.links = links;
    this.locks = new pattern.QueueLocks(
      {
        evalsha: (...args) => {
          this.requests++;
          return redis.evalsha(...args);
        },
        eval: (...args) => redis.eval(...args),
      },
      subscriber,
    );
  }

  /** Acquires the lock. The wait is aborted when the test ends. */
  acquire({ signal = over.signal, ...options }: QueueLockOptions = { ttl }): Promise<QueueLock> {
    const lock = this.locks.acquire(key, { ...options, signal: AbortSignal.any([signal, over.signal]) });
    lock.catch(() => {});
    return lock;
  }

  /** Starts acquiring the lock, and resolves once the client has joined the queue and received the response. */
  async queue(options?: QueueLockOptions): Promise<{ readonly lock: Promise<QueueLock> }> {
    const length = await control.llen(queue);
    const lock = this.acquire(options);
    await until(async () => (await control.llen(queue)) > length, 'the client did not join the queue');
    // Redis responds in order, so when PING returns, the client has also received the response to its lock request.
    await this.redis.ping();
    return { lock };
  }
}

let node: ServerNode;
/** The test's own connection. */
let control: Redis;
let clients: Client[] = [];
/** Aborted when a test ends. */
let over = new AbortController();

async function open(pattern: Pattern, count: number): Promise<Client[]> {
  for (let i = 0; i < count; i++) {
    const [redis, subscriber] = await Promise.all([open1(), open1()]);
    clients.push(
      new Client(pattern, redis.connection, subscriber.connection, { redis: redis.link, subscriber: subscriber.link }),
    );
  }
  const listening = async (): Promise<boolean> => ((await control.pubsub('CHANNELS')) as string[]).length === count;
  await until(listening, 'not every client has subscribed');
  return clients;
}

async function open1(): Promise<{ readonly link: Link; readonly connection: Redis }> {
  const link = await Link.open('A>redis', () => node.endpoint);
  return { link, connection: await patternRedis(node.endpoint, link.port) };
}

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

type Trio = [Client, Client, Client];

const cases: readonly Case[] = [
  {
    name: 'hands the lock to waiters in FIFO order',
    bug: [["redis.call('rpush'", "redis.call('lpush'"]],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const order: string[] = [];
      const first = await a.acquire();
      const waiting = [
        ['b', await b.queue()],
        ['c', await c.queue()],
      ] as const;
      const finished = waiting.map(async ([name, { lock }]) => {
        const won = await lock;
        order.push(name);
        await clients[name === 'b' ? 1 : 2]?.locks.release(won);
      });
      await a.locks.release(first);
      await Promise.all(finished);
      assert.deepEqual(order, ['b', 'c']);
    },
  },
  {
    name: 'does not poll while waiting',
    bug: [['this.wakeIn(left + ahead * this.ttl + grace());', 'this.wakeIn(20);']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const [second, third] = [await b.queue(), await c.queue()];
      await pause(ttl / 2);
      await a.locks.release(first);
      const won = await within(second.lock, soon);
      // Client `c` joined the queue while client `a` held the lock. Wait until client `a`'s lease would have expired.
      await pause((ttl * 3) / 4);
      const requests = [b.requests, c.requests];
      await b.locks.release(won);
      await within(third.lock, soon);
      assert.deepEqual(requests, [1, 1]);
    },
  },
  {
    name: 'issues a higher fencing token for each acquisition, whether direct or by handover',
    bug: [["local number = redis.call('incr', fence)", "local number = redis.call('get', fence)"]],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const first = await a.acquire();
      const { lock } = await b.queue();
      await a.locks.release(first);
      const second = await within(lock, soon);
      await b.locks.release(second);
      const third = await a.acquire();
      assert.deepEqual([first.fence, second.fence, third.fence], [1, 2, 3]);
    },
  },
  {
    name: "grants the lock to the first waiter when a crashed holder's lease expires",
    bug: [['this.wakeIn(left + ahead * this.ttl + grace());', 'this.wakeIn(60_000);']],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const dead = await a.acquire();
      const { lock } = await b.queue();
      const won = await within(lock, ttl + soon);
      assert.ok(performance.now() >= dead.validUntil, 'the waiter acquired the lock before the lease expired');
      assert.equal(won.fence, 2);
    },
  },
  {
    name: 'notifies the new first waiter of the lease that it must watch',
    bug: [['      tellFirst(lease)\n', '']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const [second, third] = [await b.queue(), await c.queue()];
      await a.locks.release(first);
      // Client `b` acquires the lock and never releases it.
      await within(second.lock, soon);
      await within(third.lock, ttl + soon);
    },
  },
  {
    name: 'skips a waiter that has crashed',
    bug: [
      ['if known or not alone() then', 'if true then'],
      ['math.max(100, math.floor(lease / 10))', 'lease'],
    ],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      await b.queue();
      const { lock } = await c.queue();
      b.redis.disconnect();
      b.subscriber.disconnect();
      await until(async () => ((await control.pubsub('CHANNELS')) as string[]).length === 2, 'b is still subscribed');
      await a.locks.release(first);
      await within(lock, soon);
    },
  },
  {
    name: 'removes a canceled waiter from the queue',
    bug: [["redis.call('lrem', queue, 1, token .. ' ' .. ttl)", '']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const cancelled = new AbortController();
      const second = await b.queue({ ttl, signal: cancelled.signal });
      const third = await c.queue();
      cancelled.abort(new Error('enough'));
      await assert.rejects(second.lock, /enough/);
      await until(async () => (await control.llen(queue)) === 1, 'the canceled waiter is still in the queue');
      await a.locks.release(first);
      await within(third.lock, soon);
    },
  },
  {
    name: 'makes the next waiter watch the lease when the first waiter cancels',
    bug: [["tellFirst(math.max(0, redis.call('pttl', lock)))", '']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      await a.acquire();
      const cancelled = new AbortController();
      await b.queue({ ttl, signal: cancelled.signal });
      const { lock } = await c.queue();
      cancelled.abort();
      await within(lock, ttl + soon);
    },
  },
  {
    name: 'passes the lock on when a waiter cancels during the handover',
    bug: [["if redis.call('get', lock) == token then\n  handOver()", 'if false then\n  handOver()']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const cancelled = new AbortController();
      await b.queue({ ttl, signal: cancelled.signal });
      const { lock } = await c.queue();
      b.links.subscriber.hold('replies');
      await a.locks.release(first);
      cancelled.abort();
      await within(lock, soon);
    },
  },
  {
    name: 'passes the lock on when it is handed to a waiter whose cancellation never reached Redis',
    bug: [['if (wait.abandoned) this.#leave(wait);', 'if (wait.abandoned) return;']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const cancelled = new AbortController();
      await b.queue({ ttl, signal: cancelled.signal });
      const { lock } = await c.queue();
      await disconnect(b.redis);
      cancelled.abort();
      await b.redis.connect();
      await a.locks.release(first);
      await within(lock, soon);
    },
  },
  {
    name: "grants the lock to the next waiter when a partitioned waiter's lease expires, and requeues the partitioned waiter",
    bug: [["redis.call('set', lock, waiter, 'PX', lease)", "redis.call('set', lock, waiter)"]],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const partitioned = await b.queue();
      const { lock } = await c.queue();
      b.links.redis.cut();
      b.links.subscriber.cut();
      await a.locks.release(first);
      const won = await within(lock, ttl + soon);
      b.links.redis.flow();
      b.links.subscriber.flow();
      await until(async () => (await control.llen(queue)) === 1, 'the partitioned waiter did not rejoin the queue');
      await c.locks.release(won);
      assert.equal((await within(partitioned.lock, soon)).fence, 4);
    },
  },
  {
    name: "deducts a handover message's delay from the lease",
    bug: [['Math.min(clocks.local + till - clocks.redis, now + this.ttl)', 'now + this.ttl']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const late = await b.queue();
      const { lock } = await c.queue({ ttl: 5 * ttl });
      b.links.redis.cut();
      b.links.subscriber.cut();
      await a.locks.release(first);
      await within(lock, ttl + soon);
      let entered = false;
      late.lock.then(() => {
        entered = true;
      });
      b.links.subscriber.flow();
      await pause(ttl / 3);
      assert.equal(entered, false, 'two clients hold the lock at the same time');
    },
  },
  {
    name: 'measures the lease from its own request when the handover arrives before the response',
    bug: [['this.#began + this.ttl;', 'now + this.ttl;']],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const first = await a.acquire();
      b.links.redis.hold('replies');
      const acquiring = b.acquire();
      await until(async () => (await control.llen(queue)) === 1, 'the client did not join the queue');
      const queued = performance.now();
      await pause(ttl / 4);
      await a.locks.release(first);
      const won = await within(acquiring, soon);
      assert.ok(won.validUntil <= queued + ttl, `valid for ${won.validUntil - queued} ms, but the lease is ${ttl} ms`);
    },
  },
  {
    name: 'recognizes its own lock after a lost handover message',
    bug: [["return {1, tonumber(redis.call('get', fence))}", 'return {0, 0, 60000, 0}']],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const first = await a.acquire();
      const { lock } = await b.queue();
      b.links.subscriber.hold('replies');
      await pause(ttl / 2);
      await a.locks.release(first);
      assert.equal((await within(lock, ttl)).fence, 2);
    },
  },
  {
    name: 'recognizes its own lock after a lost response',
    bug: [['wait.wakeIn(20 + Math.random() * 20);', '']],
    async run(pattern) {
      const [a] = (await open(pattern, 1)) as Trio;
      a.links.redis.hold('replies');
      const acquiring = a.acquire();
      await until(async () => (await control.exists(key)) === 1, 'the lock was not granted');
      a.links.redis.sever();
      a.links.redis.flow();
      assert.equal((await within(acquiring, soon)).fence, 1);
    },
  },
  {
    name: 'wakes a waiter after its subscriber connection reconnects',
    bug: [["subscriber.on('ready', () => this.#listen());", '']],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const first = await a.acquire();
      const { lock } = await b.queue();
      await disconnect(b.subscriber);
      await until(async () => ((await control.pubsub('CHANNELS')) as string[]).length === 1, 'b is still subscribed');
      await a.locks.release(first);
      await b.subscriber.connect();
      await within(lock, soon);
    },
  },
  {
    name: 'does not let a new client jump the queue when the holder is gone',
    bug: [["redis.call('exists', queue) == 0 and ", '']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      await a.acquire();
      const { lock } = await b.queue();
      await control.del(key);
      const barging = c.acquire();
      const won = await within(Promise.race([lock, barging]), soon);
      assert.equal(won.token, (await within(lock, soon)).token);
    },
  },
  {
    name: "does not release the next holder's lock after a long pause",
    bug: [["if redis.call('get', lock) ~= token then return 0 end", '']],
    async run(pattern) {
      const [a] = (await open(pattern, 1)) as Trio;
      const lock = await a.acquire();
      await control.set(key, 'another', 'PX', 10 * ttl);
      assert.equal(await a.locks.release(lock), false);
      assert.equal(await control.get(key), 'another');
    },
  },
  {
    name: 'distinguishes two waiters for the same key in one process',
    bug: [['this.#count++', '0']],
    async run(pattern) {
      const [a] = (await open(pattern, 1)) as Trio;
      const first = await a.acquire();
      let entered = false;
      const second = a.acquire().then((won) => {
        entered = true;
        return won;
      });
      await pause(ttl / 3);
      assert.equal(entered, false, 'the process acquired the lock twice');
      await a.locks.release(first);
      assert.equal((await within(second, soon)).fence, 2);
    },
  },
  {
    name: 'keeps working after the Redis script cache is flushed',
    bug: [["startsWith('NOSCRIPT')", "startsWith('NOTHING')"]],
    async run(pattern) {
      const [a] = (await open(pattern, 1)) as Trio;
      const first = await a.acquire();
      await control.script('FLUSH');
      assert.equal(await a.locks.release(first).catch((error: Error) => error.message), true);
      assert.equal((await within(a.acquire(), soon)).fence, 2);
    },
  },
  {
    name: 'does not depend on the wall clock',
    bug: [['performance.now()', 'Date.now()']],
    async run(pattern) {
      const [a] = (await open(pattern, 1)) as Trio;
      const now = Date.now;
      Date.now = () => now() + 3_600_000;
      try {
        const { validUntil } = await a.acquire();
        assert.ok(validUntil <= performance.now() + ttl);
      } finally {
        Date.now = now;
      }
    },
  },
  {
    name: 'sets a TTL on the queue, so that it expires if all waiters crash',
    bug: [["redis.call('pexpire', queue, wait)", "redis.call('pttl', queue)"]],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      await a.acquire();
      await b.queue();
      const left = await control.pttl(queue);
      assert.ok(left > 0 && left <= 2 * ttl, `the queue's TTL is ${left} ms`);
    },
  },
];

describe('Redis queue lock', function () {
  this.timeout(20_000);

  before(async () => {
    node = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  after(() => place.close());
  beforeEach(async () => {
    control = await patternRedis(node.endpoint);
  });
  afterEach(async () => {
    over.abort();
    over = new AbortController();
    for (const { redis, subscriber, links } of clients) {
      redis.disconnect();
      subscriber.disconnect();
      await links.redis.close();
      await links.subscriber.close();
    }
    clients = [];
    control.disconnect();
    await adminOf('redis').reset(node.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/redis-queue-lock.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});

async function disconnect(connection: Redis): Promise<void> {
  const ended = once(connection, 'end');
  connection.disconnect();
  await ended;
}

/** Fails the test if the lock is not acquired within `limit` milliseconds. */
function within<T>(lock: Promise<T>, limit: number): Promise<T> {
  const over = new AbortController();
  const late = pause(limit, undefined, { signal: over.signal }).then(() =>
    assert.fail(`the lock was not acquired within ${limit} ms`),
  );
  late.catch(() => {});
  return Promise.race([lock, late]).finally(() => over.abort());
}

/** Polls until the condition is true. After 2 seconds, fails the test with the given message. */
async function until(holds: () => Promise<boolean>, otherwise: string): Promise<void> {
  const end = performance.now() + 2000;
  while (!(await holds())) {
    assert.ok(performance.now() < end, otherwise);
    await pause(1);
  }
}
