import { randomUUID } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

const EXTEND = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('pexpire', KEYS[1], ARGV[2])`;
const UNLOCK = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('del', KEYS[1])`;
const STORE = 'UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3';

const lock: WritingLockFactory = ({ redis, postgres, pause }) => {
  let owner = '';
  let epoch = 0;
  let heartbeat: NodeJS.Timeout | undefined;

  function startHeartbeat(key: string, ttl: number, requestedAt: number): AbortSignal {
    const lost = new AbortController();
    let expiresAt = requestedAt + ttl;
    heartbeat = setInterval(async () => {
      const now = performance.now();
      if (now >= expiresAt) return lost.abort();
      const extended = await redis.eval(EXTEND, 1, key, owner, ttl).catch(() => null);
      if (extended === 1) expiresAt = now + ttl;
      if (extended === 0) lost.abort();
    }, ttl / 4);
    return lost.signal;
  }

  return {
    async acquire(key, ttl) {
      owner = randomUUID();
      for (;;) {
        const requestedAt = performance.now();
        if ((await redis.set(key, owner, 'PX', ttl, 'NX')) === 'OK') {
          epoch = await redis.incr(`${key}:epoch`);
          return { token: owner, fence: epoch, lost: startHeartbeat(key, ttl, requestedAt) };
        }
        await pause(40);
      }
    },

    async write(key, value) {
      const { rowCount } = await postgres.query(STORE, [key, value, epoch]);
      return rowCount === 1;
    },

    async release(key) {
      clearInterval(heartbeat);
      return (await redis.eval(UNLOCK, 1, key, owner)) === 1;
    },
  };
};

export default lock;
