import { randomUUID } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

const UNLOCK = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('del', KEYS[1])`;

const lock: LockFactory = ({ redis, pause }) => {
  let owner = '';

  async function claim(key: string, ttl: number): Promise<boolean> {
    const transaction = redis.multi();
    transaction.setnx(key, owner);
    transaction.pexpire(key, ttl);
    transaction.get(key);
    const replies = await transaction.exec();
    return replies?.[2]?.[1] === owner;
  }

  return {
    async acquire(key, ttl) {
      owner = randomUUID();
      while (!(await claim(key, ttl).catch(() => false))) await pause(40);
      return { token: owner };
    },

    async release(key) {
      return (await redis.eval(UNLOCK, 1, key, owner)) === 1;
    },
  };
};

export default lock;
