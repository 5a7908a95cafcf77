import { randomBytes } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

// A token has the form 'client:number:ttl', so a script can find a waiter's channel and lease.
// A waiter that is no longer subscribed is skipped. If it crashes later, its lease simply expires.
const helpers = `
local function wake(token)
  return redis.call('publish', 'wake:' .. string.match(token, '^[^:]+'), '') > 0
end
local function grantToFirst()
  local first = redis.call('lpop', KEYS[2])
  if not first then return redis.call('del', KEYS[1]) end
  if first ~= ARGV[1] and not wake(first) then return grantToFirst() end
  redis.call('set', KEYS[1], first, 'PX', string.match(first, '%d+$'))
end`;

// Acquires the lock or joins the queue. A free lock is always granted to the first waiter.
// Returns [held, remaining lease in ms]. `held` is 1 if the caller holds the lock, and 0 if not.
const tryAcquire = `${helpers}
if redis.call('get', KEYS[1]) ~= ARGV[1] then
  if not redis.call('lpos', KEYS[2], ARGV[1]) then redis.call('rpush', KEYS[2], ARGV[1]) end
  if redis.call('exists', KEYS[1]) == 0 then grantToFirst() end
end
local mine = redis.call('get', KEYS[1]) == ARGV[1] and 1 or 0
return {mine, redis.call('pttl', KEYS[1])}`;

// Hands the lock to the first waiter. The others sleep until the old lease ends, so they are
// woken too if the new lease ends sooner.
const handOver = `${helpers}
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
local left = redis.call('pttl', KEYS[1])
grantToFirst()
if redis.call('pttl', KEYS[1]) < left then
  for _, waiter in ipairs(redis.call('lrange', KEYS[2], 0, -1)) do wake(waiter) end
end
return 1`;

const lock: LockFactory = ({ redis, pause }) => {
  // Every token starts with this ID, so all of this client's notifications use one channel.
  const clientId = randomBytes(20).toString('hex');
  const subscriber = redis.duplicate();
  const held = new Map<string, string>();
  let count = 0;
  let wake = (): void => {};
  subscriber.on('message', () => wake());
  const subscribed = subscriber.subscribe(`wake:${clientId}`);

  return {
    async acquire(key, ttl) {
      const token = `${clientId}:${++count}:${ttl}`;
      // Subscribe before requesting the lock, or we could miss the notification.
      await subscribed;
      for (;;) {
        const woken = new Promise<void>((resolve) => {
          wake = resolve;
        });
        const sent = performance.now();
        try {
          const [mine, left] = (await redis.eval(tryAcquire, 2, key, `{${key}}:queue`, token)) as [number, number];
          if (mine === 1) {
            held.set(key, token);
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
      const token = held.get(key);
      held.delete(key);
      if (!token) return false;
      return (await redis.eval(handOver, 2, key, `{${key}}:queue`, token)) === 1;
    },
  };
};

export default lock;
