import { randomBytes } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

// Acquires the lock and increments the counter atomically, so a later holder always gets a higher
// fencing token.
const acquireAndIncrement = `
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('incr', KEYS[2])
end
return 0`;

const compareAndExtend = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('pexpire', KEYS[1], ARGV[2])
end
return 0`;

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

const lock: WritingLockFactory = ({ redis, postgres, pause }) => {
  let token = '';
  let fence = 0;
  let watchdog: NodeJS.Timeout | undefined;

  /**
   * Renews the lease every `ttl / 3`. The returned signal is aborted if Redis rejects a renewal, or
   * if no renewal succeeds before the lease expires.
   */
  function startWatchdog(key: string, ttl: number, sent: number): AbortSignal {
    const lost = new AbortController();
    const ownToken = token;
    let validUntil = sent + ttl;
    const renew = async (): Promise<void> => {
      const renewalSent = performance.now();
      if (renewalSent >= validUntil) return markLost();
      // If the response never arrives, a later timer tick still detects that the lease expired.
      const renewed = await redis.eval(compareAndExtend, 1, key, ownToken, ttl).catch(() => undefined);
      if (renewed === 1) validUntil = Math.max(validUntil, renewalSent + ttl);
      if (renewed === 0) markLost();
    };
    const timer = setInterval(() => void renew(), ttl / 3);
    const markLost = (): void => {
      clearInterval(timer);
      lost.abort();
    };
    watchdog = timer;
    return lost.signal;
  }

  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      for (;;) {
        const sent = performance.now();
        fence = Number(await redis.eval(acquireAndIncrement, 2, key, `fence:${key}`, token, ttl));
        if (fence > 0) return { token, fence, validUntil: sent + ttl, lost: startWatchdog(key, ttl, sent) };
        await pause(25 + Math.random() * 25);
      }
    },

    // Check and write atomically. The store rejects a token lower than the stored token.
    async write(key, value) {
      const { rowCount } = await postgres.query(
        'UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3',
        [key, value, fence],
      );
      return rowCount === 1;
    },

    async release(key) {
      clearInterval(watchdog);
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
