import { randomBytes } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

const takeAndCount = `
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('incr', KEYS[2])
end
return 0`;

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

/** Uses the technique from the Fencing tokens lab: Redis issues the tokens, and the store checks them. */
const lock: WritingLockFactory = ({ redis, postgres, pause }) => {
  let token = '';
  let fence = 0;
  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      for (;;) {
        // The connection drops when the primary crashes. A retry reaches the new primary.
        fence = Number(await redis.eval(takeAndCount, 2, key, `fence:${key}`, token, ttl).catch(() => 0));
        if (fence > 0) return { token, fence };
        await pause(50);
      }
    },

    async write(key, value) {
      const { rowCount } = await postgres.query(
        'UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3',
        [key, value, fence],
      );
      return rowCount === 1;
    },

    async release(key) {
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
