import { randomUUID } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

const CLAIM = `
if redis.call('setnx', KEYS[1], ARGV[1]) == 1 then
  redis.call('pexpire', KEYS[1], ARGV[2])
end
return redis.call('get', KEYS[1])`;
const EXPIRE = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('pexpire', KEYS[1], 0)`;

const lock: LockFactory = ({ redis, name, pause }) => {
  let id = '';

  return {
    async acquire(key, ttl) {
      id = `${name}:${randomUUID()}`;
      for (;;) {
        const holder = await redis.eval(CLAIM, 1, key, id, ttl).catch(() => null);
        if (holder === id) return { token: id };
        await pause(35);
      }
    },

    async release(key) {
      return (await redis.eval(EXPIRE, 1, key, id)) === 1;
    },
  };
};

export default lock;
