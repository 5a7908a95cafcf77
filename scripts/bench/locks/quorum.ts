/**
 * Compares Redlock implementations with a raw quorum on five servers, with up to three servers frozen or two killed.
 */
import { createHash, randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { RedlockMutex } from 'redis-semaphore';
import { createRedlock, IoredisAdapter } from 'redlock-universal';
import { within } from '../../../src/common/platform/timeouts.ts';
import { acquireRedlock } from '../../../src/patterns/redlock.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { digits, median, printTable } from '../statistics.ts';
import { type Acquire, compareAndDelete, connect, key, redlockFive, redlockFour, ttl } from './contenders.ts';

/** Retries are disabled so that a failed acquisition returns to the caller. */
const contenders: readonly { readonly name: string; open(masters: readonly Redis[]): Acquire }[] = [
  { name: 'raw quorum', open: rawQuorum },
  {
    name: 'redlock (built-in)',
    open: (masters) => async () => {
      const lock = await acquireRedlock(masters, key, { ttl, tries: 1 });
      return () => lock.release();
    },
  },
  { name: 'redlock 4.2', open: (masters) => redlockFour(masters, 0) },
  { name: 'redlock 5 beta', open: (masters) => redlockFive(masters, 0) },
  {
    name: 'redis-semaphore',
    open: (masters) => async () => {
      const lock = new RedlockMutex([...masters], key, {
        lockTimeout: ttl,
        acquireAttemptsLimit: 1,
        onLockLost: () => {},
      });
      if (!(await lock.tryAcquire())) throw new Error('refused');
      return () => lock.release();
    },
  },
  {
    name: 'redlock-universal',
    open(masters) {
      const adapters = masters.map((redis) => new IoredisAdapter(redis));
      const lock = createRedlock({ adapters, key, ttl, retryAttempts: 0 });
      return async () => {
        const handle = await lock.acquire();
        return () => lock.release(handle);
      };
    },
  },
];

/** The baseline: sends each command to all servers in parallel and waits for three responses. */
function rawQuorum(masters: readonly Redis[]): Acquire {
  const sha = createHash('sha1').update(compareAndDelete).digest('hex');
  const loaded = Promise.all(masters.map((redis) => redis.script('LOAD', compareAndDelete).catch(() => {})));
  return async () => {
    await Promise.race([loaded, pause(100, undefined, { ref: false })]);
    const token = randomBytes(20).toString('hex');
    await three(masters.map((redis) => redis.set(key, token, 'PX', ttl, 'NX')));
    return () => three(masters.map((redis) => redis.evalsha(sha, 1, key, token)));
  };
}

function three(responses: readonly Promise<unknown>[]): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let count = 0;
  for (const response of responses) {
    response.then(
      () => {
        count += 1;
        if (count === 3) resolve();
      },
      () => {},
    );
  }
  return promise;
}

/** The faults to measure. Each is injected into the first `count` of the five servers. */
const faults = [
  { name: 'healthy', count: 0, action: 'pause' },
  { name: '1 frozen', count: 1, action: 'pause' },
  { name: '2 frozen', count: 2, action: 'pause' },
  { name: '1 dead', count: 1, action: 'kill' },
  { name: '2 dead', count: 2, action: 'kill' },
  { name: '3 frozen', count: 3, action: 'pause' },
] as const;

/**
 * `pairs` is the maximum number of acquire/release pairs per batch. It is large enough that the median reflects
 * JIT-compiled code. `timeout` limits each acquire or release call, in milliseconds. A batch also stops after that
 * time.
 */
const pairs = 400;
const timeout = 2000;

/**
 * Prints the lock and unlock latency under each fault. Also prints how long an acquisition takes to fail when three
 * servers are frozen.
 */
export async function quorum(nodes: readonly ServerNode[], rounds: number): Promise<void> {
  process.stdout.write('Redlock on five servers: acquire + release latency (p50), or time to fail with 3 frozen\n');
  const rows = contenders.map(({ name }) => [name]);
  for (const fault of faults) {
    const targets = nodes.slice(0, fault.count);
    const results = contenders.map(({ open }) => ({ open, runs: [] as number[][], failure: '' }));
    for (let round = 0; round < rounds; round++) {
      for (const contender of results) {
        if (contender.failure) continue;
        const masters = await Promise.all(nodes.map(({ endpoint }) => connect(endpoint)));
        try {
          await Promise.all(masters.map((redis) => redis.flushall()));
          const acquire = contender.open(masters);
          await pair(acquire);
          await Promise.all(targets.map((node) => node[fault.action]()));
          contender.runs.push(fault.count === 3 ? [await refusal(acquire, masters.slice(3))] : await pairsOf(acquire));
        } catch (error) {
          contender.failure = (error as Error).message.slice(0, 40);
        } finally {
          for (const redis of masters) redis.disconnect();
          await Promise.all(targets.map((node) => (fault.action === 'kill' ? node.restart() : node.resume())));
        }
      }
    }
    for (const [i, { failure, runs }] of results.entries()) rows[i]?.push(failure || written(runs));
  }
  printTable(['', ...faults.map(({ name }) => name)], rows);
}

function written(runs: readonly (readonly number[])[]): string {
  const [acquire, release] = [0, 1].map((part) => median(runs.map((run) => run[part] ?? Number.NaN))) as [
    number,
    number,
  ];
  return Number.isNaN(release) ? `${digits(acquire, 1)} ms` : `${digits(acquire, 2)} + ${digits(release, 2)} ms`;
}

async function pair(acquire: Acquire): Promise<[acquired: number, released: number]> {
  const began = performance.now();
  const release = await withTimeout(acquire());
  const got = performance.now();
  await withTimeout(release());
  return [got - began, performance.now() - got];
}

async function pairsOf(acquire: Acquire): Promise<number[]> {
  const times: [number, number][] = [];
  const end = performance.now() + timeout;
  while (times.length < pairs && performance.now() < end) times.push(await pair(acquire));
  return [median(times.map(([acquired]) => acquired)), median(times.map(([, released]) => released))];
}

/**
 * Returns how long an acquisition takes to fail, in milliseconds.
 * @throws Error if it succeeds, times out or leaves keys on the healthy servers.
 */
async function refusal(acquire: Acquire, healthy: readonly Redis[]): Promise<number> {
  const began = performance.now();
  const refused = await withTimeout(
    acquire().then(
      () => false,
      () => true,
    ),
  );
  const took = performance.now() - began;
  if (!refused) throw new Error('granted');
  const left = await Promise.all(healthy.map((redis) => redis.keys('*')));
  if (left.flat().length > 0) throw new Error(`refused, leftover keys: ${left.flat().length}`);
  return took;
}

function withTimeout<T>(work: Promise<T>): Promise<T> {
  return within(timeout, work, () => new Error(`timed out after ${timeout / 1000} s`));
}
