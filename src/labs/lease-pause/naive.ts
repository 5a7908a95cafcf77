import { randomBytes } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

/** Releases the lock correctly, but writes without checking that the lock is still held. */
const lock: WritingLockFactory = ({ redis, postgres, pause }) => {
  let token = '';
  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      while ((await redis.set(key, token, 'PX', ttl, 'NX')) !== 'OK') await pause(50);
      return { token };
    },

    async write(key, value) {
      await postgres.query('UPDATE orders SET status = $2 WHERE id = $1', [key, value]);
      return true;
    },

    async release(key) {
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
