import { randomUUID } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

const TAKE = `
local holder = redis.call('get', KEYS[1])
if holder and holder ~= ARGV[1] then return 0 end
redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2])
return redis.call('incr', KEYS[2])`;
const SET_LEASE = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('pexpire', KEYS[1], ARGV[2])`;
const SAVE = 'UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3';

const lock: WritingLockFactory = ({ redis, postgres, pause }) => {
  let token = '';
  let fence = 0;
  let timers: NodeJS.Timeout[] = [];

  function keepAlive(key: string, ttl: number, since: number): AbortSignal {
    const lost = new AbortController();
    let deadline = since + ttl;
    const renew = async () => {
      const sent = performance.now();
      const reply = await redis.eval(SET_LEASE, 1, key, token, ttl).catch(() => null);
      if (reply !== null) deadline = reply === 1 ? sent + ttl : sent;
    };
    const check = () => {
      if (performance.now() >= deadline) lost.abort();
    };
    timers = [setInterval(() => void renew(), ttl / 3), setInterval(check, ttl / 10)];
    return lost.signal;
  }

  return {
    async acquire(key, ttl) {
      token = randomUUID();
      for (;;) {
        const sent = performance.now();
        fence = Number(await redis.eval(TAKE, 2, key, `${key}:fence`, token, ttl).catch(() => 0));
        if (fence > 0) return { token, fence, lost: keepAlive(key, ttl, sent) };
        await pause(50);
      }
    },

    async write(key, value) {
      return (await postgres.query(SAVE, [key, value, fence])).rowCount === 1;
    },

    async release(key) {
      for (const timer of timers) clearInterval(timer);
      return (await redis.eval(SET_LEASE, 1, key, token, 0)) === 1;
    },
  };
};

export default lock;
