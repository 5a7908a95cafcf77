import { randomUUID } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

const giveBack = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`;

/** Its watchdog looks whose the key is, and then writes it anew: by then it may be another's. */
const lock: LockFactory = ({ redis, pause }) => {
  let token = '';
  let watchdog: NodeJS.Timeout | undefined;
  let renewal: Promise<void> | undefined;
  const renew = async (key: string, ttl: number): Promise<void> => {
    if ((await redis.get(key)) === token) await redis.set(key, token, 'PX', ttl, 'XX');
  };
  return {
    async acquire(key, ttl) {
      token = randomUUID();
      for (;;) {
        try {
          const taken = await redis.set(key, token, 'PX', ttl, 'NX');
          if (taken === 'OK' || (await redis.get(key)) === token) break;
        } catch {
          // Whether it was taken, the next look tells.
        }
        await pause(40);
      }
      watchdog = setInterval(() => {
        renewal = renew(key, ttl).catch(() => {});
      }, ttl / 3);
      return { token };
    },
    async release(key) {
      clearInterval(watchdog);
      await renewal;
      return (await redis.eval(giveBack, 1, key, token)) === 1;
    },
  };
};

export default lock;
