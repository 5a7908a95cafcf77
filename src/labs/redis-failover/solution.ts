import { randomBytes } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

const lock: WritingLockFactory = ({ redis, postgres, pause }) => {
  let token = '';
  let fence = 0;
  return {
    async acquire(key, ttl) {
      for (;;) {
        token = randomBytes(20).toString('hex');
        // Read the fencing token, acquire the lock, then increment the token with compare-and-set.
        // The update matches no row if another client incremented the token in between.
        const { rows } = await postgres.query<{ fence: string }>('SELECT fence FROM orders WHERE id = $1', [key]);
        const seen = Number(rows[0]?.fence);
        if ((await redis.set(key, token, 'PX', ttl, 'NX').catch(() => null)) === 'OK') {
          fence = seen + 1;
          const moved = await postgres.query('UPDATE orders SET fence = $2 WHERE id = $1 AND fence = $3', [
            key,
            fence,
            seen,
          ]);
          if (moved.rowCount === 1) return { token, fence };
          await redis.eval(compareAndDelete, 1, key, token).catch(() => {});
        }
        await pause(50);
      }
    },

    async write(key, value) {
      const { rowCount } = await postgres.query('UPDATE orders SET status = $2 WHERE id = $1 AND fence = $3', [
        key,
        value,
        fence,
      ]);
      return rowCount === 1;
    },

    async release(key) {
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
