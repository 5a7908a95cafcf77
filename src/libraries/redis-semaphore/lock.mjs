/** A lab client that uses the redis-semaphore mutex. */
import { createInterface } from 'node:readline';
import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';

const redis = new Redis(process.env.REDIS_URL);
let mutex;
let isLost = false;

async function acquire({ key, ttl }) {
  isLost = false;
  // Without this listener, losing the lock crashes the process.
  const onLockLost = () => {
    isLost = true;
  };
  mutex = new Mutex(redis, key, { lockTimeout: ttl, onLockLost });
  for (;;) {
    try {
      await mutex.acquire();
      return {};
    } catch {
      // The library times out after 10 s, so retry.
    }
  }
}

async function release() {
  await mutex.release();
  return { ok: !isLost };
}

for await (const line of createInterface({ input: process.stdin })) {
  const asked = JSON.parse(line);
  const answer = asked.op === 'acquire' ? await acquire(asked) : asked.op === 'release' ? await release() : {};
  console.log(JSON.stringify({ id: asked.id, ...answer }));
}
process.exit();
