/** The cases that a lock which wakes its waiters has to handle, each on the pattern and on a twin that does not. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { Link } from '../../../src/network/link.ts';
import type { QueueLock, QueueLockOptions, QueueLocks } from '../../../src/patterns/redis-queue-lock.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { patternRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/redis-queue-lock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/redis-queue-lock.ts');
const place = processesRuntime();
const key = 'lock:a';
const queue = '{lock:a}:queue';
const ttl = 600;
/** A hand-over takes a few round trips; whoever has to wait for a lease takes far longer, ms. */
const soon = ttl / 2;

/** One client with its two connections, each through a link of its own. */
class Client {
  readonly locks: QueueLocks;
  readonly redis: Redis;
  readonly ears: Redis;
  readonly links: { readonly redis: Link; readonly ears: Link };
  asked = 0;

  constructor(pattern: Pattern, redis: Redis, ears: Redis, links: Client['links']) {
    this.redis = redis;
    this.ears = ears;
    this.links = links;
    this.locks = new pattern.QueueLocks(
      {
        evalsha: (...args) => {
          this.asked++;
          return redis.evalsha(...args);
        },
        eval: (...args) => redis.eval(...args),
      },
      ears,
    );
  }

  /** Asks for the lock; a wait ends with its test. */
  acquire({ signal = over.signal, ...options }: QueueLockOptions = { ttl }): Promise<QueueLock> {
    const lock = this.locks.acquire(key, { ...options, signal: AbortSignal.any([signal, over.signal]) });
    lock.catch(() => {});
    return lock;
  }

  /** Asks for the lock; resolves when its question has been answered. */
  async queue(options?: QueueLockOptions): Promise<{ readonly lock: Promise<QueueLock> }> {
    const length = await beside.llen(queue);
    const lock = this.acquire(options);
    await until(async () => (await beside.llen(queue)) > length, 'it did not enter the queue');
    // Its answer is on the way.
    await this.redis.ping();
    return { lock };
  }
}

let node: ServerNode;
/** The test's own connection. */
let beside: Redis;
let clients: Client[] = [];
/** Aborted when a test ends. */
let over = new AbortController();

async function open(pattern: Pattern, count: number): Promise<Client[]> {
  for (let i = 0; i < count; i++) {
    const [redis, ears] = await Promise.all([open1(), open1()]);
    clients.push(new Client(pattern, redis.connection, ears.connection, { redis: redis.link, ears: ears.link }));
  }
  const listening = async (): Promise<boolean> => ((await beside.pubsub('CHANNELS')) as string[]).length === count;
  await until(listening, 'a client does not listen');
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
    name: 'hands the lock to its waiters in the order in which they came',
    bug: [["redis.call('rpush'", "redis.call('lpush'"]],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const order: string[] = [];
      const first = await a.acquire();
      const waiting = [
        ['b', await b.queue()],
        ['c', await c.queue()],
      ] as const;
      const played = waiting.map(async ([name, { lock }]) => {
        const won = await lock;
        order.push(name);
        await clients[name === 'b' ? 1 : 2]?.locks.release(won);
      });
      await a.locks.release(first);
      await Promise.all(played);
      assert.deepEqual(order, ['b', 'c']);
    },
  },
  {
    name: 'asks nothing while it waits',
    bug: [['this.wakeIn(left + ahead * this.ttl + grace());', 'this.wakeIn(20);']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const [second, third] = [await b.queue(), await c.queue()];
      await pause(ttl / 2);
      await a.locks.release(first);
      const won = await within(second.lock, soon);
      // For c this is longer than the lease that it was told of when it came.
      await pause((ttl * 3) / 4);
      const asked = [b.asked, c.asked];
      await b.locks.release(won);
      await within(third.lock, soon);
      assert.deepEqual(asked, [1, 1]);
    },
  },
  {
    name: 'gives each grant a higher token, whichever way it comes',
    bug: [['local number = nextFence()', "local number = redis.call('get', fence)"]],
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
    name: 'lets the first waiter in when the lease of a crashed holder is over',
    bug: [['this.wakeIn(left + ahead * this.ttl + grace());', 'this.wakeIn(60_000);']],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const dead = await a.acquire();
      const { lock } = await b.queue();
      const won = await within(lock, ttl + soon);
      assert.ok(performance.now() >= dead.validUntil, 'it came in before the lease was over');
      assert.equal(won.fence, 2);
    },
  },
  {
    name: 'tells a waiter that it is the first now, and whose lease it has to watch',
    bug: [['      tellFirst(lease)\n', '']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const [second, third] = [await b.queue(), await c.queue()];
      await a.locks.release(first);
      // b gets it and is never heard of again.
      await within(second.lock, soon);
      await within(third.lock, ttl + soon);
    },
  },
  {
    name: 'passes over a waiter that died',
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
      b.ears.disconnect();
      await until(async () => ((await beside.pubsub('CHANNELS')) as string[]).length === 2, 'b is still heard');
      await a.locks.release(first);
      await within(lock, soon);
    },
  },
  {
    name: 'takes a cancelled wait out of the queue',
    bug: [["redis.call('lrem', queue, 1, token .. ' ' .. ttl)", '']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const cancelled = new AbortController();
      const second = await b.queue({ ttl, signal: cancelled.signal });
      const third = await c.queue();
      cancelled.abort(new Error('enough'));
      await assert.rejects(second.lock, /enough/);
      await until(async () => (await beside.llen(queue)) === 1, 'it is still in the queue');
      await a.locks.release(first);
      await within(third.lock, soon);
    },
  },
  {
    name: 'has the next watch the lease when the first gives up',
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
    name: 'passes on a lock that was on its way to a wait given up',
    bug: [["if redis.call('get', lock) == token then\n  handOver()", 'if false then\n  handOver()']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const cancelled = new AbortController();
      await b.queue({ ttl, signal: cancelled.signal });
      const { lock } = await c.queue();
      b.links.ears.hold('replies');
      await a.locks.release(first);
      cancelled.abort();
      await within(lock, soon);
    },
  },
  {
    name: 'passes on a lock that comes when it could not even say that it gave up',
    bug: [['if (wait.abandoned) this.#leave(wait);', 'if (wait.abandoned) return;']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const cancelled = new AbortController();
      await b.queue({ ttl, signal: cancelled.signal });
      const { lock } = await c.queue();
      await hangUp(b.redis);
      cancelled.abort();
      await b.redis.connect();
      await a.locks.release(first);
      await within(lock, soon);
    },
  },
  {
    name: 'lets the next in after the lease of one that was handed the lock and is deaf, and that one after it',
    bug: [["redis.call('set', lock, waiter, 'PX', lease)", "redis.call('set', lock, waiter)"]],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const deaf = await b.queue();
      const { lock } = await c.queue();
      b.links.redis.cut();
      b.links.ears.cut();
      await a.locks.release(first);
      const won = await within(lock, ttl + soon);
      b.links.redis.flow();
      b.links.ears.flow();
      await until(async () => (await beside.llen(queue)) === 1, 'the deaf one did not ask again');
      await c.locks.release(won);
      assert.equal((await within(deaf.lock, soon)).fence, 4);
    },
  },
  {
    name: 'takes a hand-over that was long on its way for what is left of it',
    bug: [['Math.min(clocks.ours + till - clocks.redis, now + this.ttl)', 'now + this.ttl']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      const first = await a.acquire();
      const late = await b.queue();
      const { lock } = await c.queue({ ttl: 5 * ttl });
      b.links.redis.cut();
      b.links.ears.cut();
      await a.locks.release(first);
      await within(lock, ttl + soon);
      let entered = false;
      late.lock.then(() => {
        entered = true;
      });
      b.links.ears.flow();
      await pause(ttl / 3);
      assert.equal(entered, false, 'it has the lock beside another');
    },
  },
  {
    name: 'counts from its own question when it hears of the lock before the answer',
    bug: [['this.#began + this.ttl;', 'now + this.ttl;']],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const first = await a.acquire();
      b.links.redis.hold('replies');
      const began = performance.now();
      const asking = b.acquire();
      await until(async () => (await beside.llen(queue)) === 1, 'it did not enter the queue');
      await pause(ttl / 4);
      await a.locks.release(first);
      const won = await within(asking, soon);
      assert.ok(won.validUntil <= began + ttl + 5, `${won.validUntil - began} ms of a lease of ${ttl} ms`);
    },
  },
  {
    name: 'finds its own lock when the message was lost',
    bug: [["return {1, tonumber(redis.call('get', fence))}", 'return {0, 0, 60000, 0}']],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const first = await a.acquire();
      const { lock } = await b.queue();
      b.links.ears.hold('replies');
      await pause(ttl / 2);
      await a.locks.release(first);
      assert.equal((await within(lock, ttl)).fence, 2);
    },
  },
  {
    name: 'finds its own lock when the answer was lost',
    bug: [['wait.wakeIn(20 + Math.random() * 20);', '']],
    async run(pattern) {
      const [a] = (await open(pattern, 1)) as Trio;
      a.links.redis.hold('replies');
      const asking = a.acquire();
      await until(async () => (await beside.exists(key)) === 1, 'it was not granted');
      a.links.redis.sever();
      a.links.redis.flow();
      assert.equal((await within(asking, soon)).fence, 1);
    },
  },
  {
    name: 'is woken again after its connection for messages broke',
    bug: [["subscriber.on('ready', () => this.#listen());", '']],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      const first = await a.acquire();
      const { lock } = await b.queue();
      await hangUp(b.ears);
      await until(async () => ((await beside.pubsub('CHANNELS')) as string[]).length === 1, 'b is still heard');
      await a.locks.release(first);
      await b.ears.connect();
      await within(lock, soon);
    },
  },
  {
    name: 'lets nobody past a queue whose holder is gone',
    bug: [["redis.call('exists', queue) == 0 and ", '']],
    async run(pattern) {
      const [a, b, c] = (await open(pattern, 3)) as Trio;
      await a.acquire();
      const { lock } = await b.queue();
      await beside.del(key);
      const barging = c.acquire();
      const won = await within(Promise.race([lock, barging]), soon);
      assert.equal(won.token, (await within(lock, soon)).token);
    },
  },
  {
    name: 'leaves the next holder’s lock alone when it comes back from a long pause',
    bug: [["if redis.call('get', lock) ~= token then return 0 end", '']],
    async run(pattern) {
      const [a] = (await open(pattern, 1)) as Trio;
      const lock = await a.acquire();
      await beside.set(key, 'another', 'PX', 10 * ttl);
      assert.equal(await a.locks.release(lock), false);
      assert.equal(await beside.get(key), 'another');
    },
  },
  {
    name: 'keeps apart two waits of one process for one key',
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
      assert.equal(entered, false, 'it has the lock twice');
      await a.locks.release(first);
      assert.equal((await within(second, soon)).fence, 2);
    },
  },
  {
    name: 'goes on when Redis has forgotten its scripts',
    bug: [["startsWith('NOSCRIPT')", "startsWith('NOTHING')"]],
    async run(pattern) {
      const [a] = (await open(pattern, 1)) as Trio;
      const first = await a.acquire();
      await beside.script('FLUSH');
      assert.equal(await a.locks.release(first).catch((error: Error) => error.message), true);
      assert.equal((await within(a.acquire(), soon)).fence, 2);
    },
  },
  {
    name: 'does not go by the wall clock',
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
    name: 'leaves no queue behind when all its waiters have died',
    bug: [["redis.call('pexpire', queue, wait)", "redis.call('pttl', queue)"]],
    async run(pattern) {
      const [a, b] = (await open(pattern, 2)) as Trio;
      await a.acquire();
      await b.queue();
      const left = await beside.pttl(queue);
      assert.ok(left > 0 && left <= 2 * ttl, `it goes in ${left} ms`);
    },
  },
];

describe('a Redis lock that wakes its waiters', function () {
  this.timeout(20_000);

  before(async () => {
    node = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  after(() => place.close());
  beforeEach(async () => {
    beside = await patternRedis(node.endpoint);
  });
  afterEach(async () => {
    over.abort();
    over = new AbortController();
    for (const { redis, ears, links } of clients) {
      redis.disconnect();
      ears.disconnect();
      await links.redis.close();
      await links.ears.close();
    }
    clients = [];
    beside.disconnect();
    await adminOf('redis').reset(node.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/redis-queue-lock.ts')));
    itOnMutant(`${name}: its twin does not`, async () => {
      const twin = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(twin), assert.AssertionError);
    });
  }
});

async function hangUp(connection: Redis): Promise<void> {
  const ended = once(connection, 'end');
  connection.disconnect();
  await ended;
}

/** Fails the test when a lock does not come in time, ms. */
function within<T>(lock: Promise<T>, limit: number): Promise<T> {
  const over = new AbortController();
  const late = pause(limit, undefined, { signal: over.signal }).then(() => assert.fail(`not within ${limit} ms`));
  late.catch(() => {});
  return Promise.race([lock, late]).finally(() => over.abort());
}

/** Waits for what Redis says; fails the test when it does not come. */
async function until(holds: () => Promise<boolean>, otherwise: string): Promise<void> {
  const end = performance.now() + 2000;
  while (!(await holds())) {
    assert.ok(performance.now() < end, otherwise);
    await pause(1);
  }
}
