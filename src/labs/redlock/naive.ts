import { randomBytes } from 'node:crypto';
import type { LockFactory, Redis, RedisMastersTools } from 'distributed-lab';

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
return 0`;

/** A common first attempt at Redlock: acquire a single-server lock on each master in turn and count the votes. */
const lock: LockFactory<RedisMastersTools> = ({ masters, pause, refusal }) => {
  let token = '';
  let granted: Redis[] = [];

  async function releaseVotes(key: string): Promise<boolean> {
    await Promise.all(granted.map((redis) => redis.eval(compareAndDelete, 1, key, token).catch(() => 0)));
    return true;
  }

  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      for (;;) {
        granted = [];
        let failed = 0;
        for (const redis of masters) {
          try {
            if ((await redis.set(key, token, 'PX', ttl, 'NX')) === 'OK') granted.push(redis);
          } catch {
            failed += 1;
          }
        }
        if (granted.length >= 3) return { token };
        if (failed >= 3) throw refusal(`${failed} of ${masters.length} masters did not respond`);
        await releaseVotes(key);
        await pause(30 + Math.random() * 40);
      }
    },

    release: releaseVotes,
  };
};

export default lock;
