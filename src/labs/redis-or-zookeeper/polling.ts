import { randomBytes } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

/** A typical, correct Redis lock. Waiters poll until the lock is free. */
const lock: LockFactory = ({ redis, pause }) => {
  let token = '';
  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      while ((await redis.set(key, token, 'PX', ttl, 'NX')) !== 'OK') await pause(100);
      return { token };
    },

    async release(key) {
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
