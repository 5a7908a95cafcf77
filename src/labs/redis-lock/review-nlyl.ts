import { randomUUID } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

const TAKE = `
local holder = redis.call('get', KEYS[1])
if holder and holder ~= ARGV[1] then return 0 end
redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 1`;
const DRIFT_MS = 20;

const lock: LockFactory = ({ redis, pause }) => {
  let expiresAt = 0;

  return {
    async acquire(key, ttl) {
      const token = randomUUID();
      for (;;) {
        const requestedAt = performance.now();
        const taken = await redis.eval(TAKE, 1, key, token, ttl).catch(() => 0);
        if (taken === 1) {
          expiresAt = requestedAt + ttl - DRIFT_MS;
          return { token };
        }
        await pause(40);
      }
    },

    async release(key) {
      if (performance.now() >= expiresAt) return false;
      return (await redis.del(key)) === 1;
    },
  };
};

export default lock;
