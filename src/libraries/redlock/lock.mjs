/** A lab client that uses the redlock library. */
import { createInterface } from 'node:readline';
import { Redis } from 'ioredis';
import Redlock from 'redlock';

// Retry until the lock is acquired.
const redlock = new Redlock([new Redis(process.env.REDIS_URL)], { retryCount: -1 });
let lock;

async function acquire({ key, ttl }) {
  lock = await redlock.lock(key, ttl);
  return {};
}

/** Releases the lock. The library does not distinguish a lost lock from a failed release. */
function release() {
  return lock.unlock().then(
    () => ({ ok: true }),
    () => ({ ok: false }),
  );
}

for await (const line of createInterface({ input: process.stdin })) {
  const asked = JSON.parse(line);
  const answer = asked.op === 'acquire' ? await acquire(asked) : asked.op === 'release' ? await release() : {};
  console.log(JSON.stringify({ id: asked.id, ...answer }));
}
process.exit();
