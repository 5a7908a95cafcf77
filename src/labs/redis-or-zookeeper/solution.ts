import { randomBytes } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

// Acquires the lock or joins the queue. A free lock is always granted to the first waiter.
// Returns [held, remaining lease in ms]. `held` is 1 if the caller holds the lock, and 0 if not.
const tryAcquire = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then
  if not redis.call('lpos', KEYS[2], ARGV[1]) then redis.call('rpush', KEYS[2], ARGV[1]) end
  if redis.call('exists', KEYS[1]) == 0 then
    local first = redis.call('lpop', KEYS[2])
    redis.call('set', KEYS[1], first, 'PX', ARGV[2])
    redis.call('publish', 'wake:' .. string.match(first, '^%x+'), 'yours')
  end
end
local mine = redis.call('get', KEYS[1]) == ARGV[1] and 1 or 0
return {mine, redis.call('pttl', KEYS[1])}`;

// Hands the lock to the first waiter. If that waiter has crashed, its new lease simply expires.
const handOver = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
local first = redis.call('lpop', KEYS[2])
if first then
  redis.call('set', KEYS[1], first, 'PX', ARGV[2])
  redis.call('publish', 'wake:' .. string.match(first, '^%x+'), 'yours')
else
  redis.call('del', KEYS[1])
end
return 1`;

const lock: LockFactory = ({ redis, pause }) => {
  // Every token starts with this ID, so all of this client's notifications use one channel.
  const clientId = randomBytes(20).toString('hex');
  const subscriber = redis.duplicate();
  const held = new Map<string, { token: string; ttl: number }>();
  let count = 0;
  let wake = (): void => {};
  subscriber.on('message', () => wake());
  const subscribed = subscriber.subscribe(`wake:${clientId}`);

  return {
    async acquire(key, ttl) {
      const token = `${clientId}.${++count}`;
      // Subscribe before requesting the lock, or we could miss the notification.
      await subscribed;
      for (;;) {
        const woken = new Promise<void>((resolve) => {
          wake = resolve;
        });
        const sent = performance.now();
        try {
          const [mine, left] = (await redis.eval(tryAcquire, 2, key, `{${key}}:queue`, token, ttl)) as [number, number];
          if (mine === 1) {
            held.set(key, { token, ttl });
            return { token, validUntil: sent + left };
          }
          // Wait for a notification, but only until the current lease expires, because the holder
          // may crash or the notification may be lost.
          await Promise.race([woken, pause(Math.max(left, 0) + 5)]);
        } catch {
          await pause(25 + Math.random() * 25);
        }
      }
    },

    async release(key) {
      const mine = held.get(key);
      held.delete(key);
      if (!mine) return false;
      return (await redis.eval(handOver, 2, key, `{${key}}:queue`, mine.token, mine.ttl)) === 1;
    },
  };
};

export default lock;
