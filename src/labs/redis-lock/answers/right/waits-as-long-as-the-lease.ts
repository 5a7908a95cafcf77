import { randomUUID } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

// 0 says that it is ours. PTTL says 0, too, in the last millisecond of another's lease.
const take = `
local holder = redis.call('get', KEYS[1])
if not holder or holder == ARGV[1] then
  redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
  return 0
end
return math.max(1, redis.call('pttl', KEYS[1]))`;
const giveBack = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`;

/** Redis says how long the lease has yet to run, and whoever waits looks again then, or after 100 ms. */
const lock: LockFactory = ({ redis, pause }) => {
  let token = '';
  return {
    async acquire(key, ttl) {
      token = randomUUID();
      for (;;) {
        const left = Number(await redis.eval(take, 1, key, token, ttl).catch(() => 50));
        if (left === 0) return { token };
        await pause(Math.min(Math.max(left, 5), 100));
      }
    },
    release: async (key) => (await redis.eval(giveBack, 1, key, token)) === 1,
  };
};

export default lock;
