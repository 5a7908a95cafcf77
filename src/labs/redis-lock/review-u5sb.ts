import { randomUUID } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

const ENTER = `
local holder = redis.call('get', KEYS[1])
if holder and holder ~= ARGV[1] then
  return math.max(1, redis.call('pttl', KEYS[1]))
end
redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
return 0`;
const LEAVE = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('del', KEYS[1])`;

const lock: LockFactory = ({ redis, pause }) => {
  let ticket = '';

  return {
    async acquire(key, ttl) {
      ticket = randomUUID();
      for (;;) {
        const wait = Number(await redis.eval(ENTER, 1, key, ticket, ttl).catch(() => 50));
        if (wait === 0) return { token: ticket };
        await pause(Math.min(wait, 100));
      }
    },

    async release(key) {
      return (await redis.eval(LEAVE, 1, key, ticket)) === 1;
    },
  };
};

export default lock;
