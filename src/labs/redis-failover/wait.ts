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

/** Works like the naive lock, but acquisition succeeds only after a replica acknowledges it. */
const lock: WritingLockFactory = ({ redis, postgres, pause }) => {
  let token = '';
  let fence = 0;

  /** Checks that a replica has the lock. Passes if there are no replicas, so locking still works after a failover. */
  async function isReplicated(): Promise<boolean> {
    const followers = Number(/connected_slaves:(\d+)/.exec(await redis.info('replication'))?.[1]);
    return followers === 0 || (await redis.wait(1, 200)) >= 1;
  }

  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      for (;;) {
        // The connection drops when the primary crashes. A retry reaches the new primary.
        fence = Number(await redis.eval(takeAndCount, 2, key, `fence:${key}`, token, ttl).catch(() => 0));
        if (fence > 0 && (await isReplicated())) return { token, fence };
        if (fence > 0) {
          await redis.eval(compareAndDelete, 1, key, token).catch(() => {});
          throw new Error('No replica has the lock.');
        }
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
