import { randomBytes } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

// Deletes the key only if it still contains our token. Redis runs the script atomically.
const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

const lock: LockFactory = ({ redis, pause }) => {
  const tokens = new Map<string, string>();
  return {
    async acquire(key, ttl) {
      // The token is random and unique, so a key that contains it must be our lock.
      const token = randomBytes(20).toString('hex');
      let firstFailedAttempt: number | undefined;
      for (;;) {
        const sent = performance.now();
        try {
          const granted = (await redis.set(key, token, 'PX', ttl, 'NX')) === 'OK';
          // If the key contains our token, an earlier SET succeeded but its response was lost.
          const found = !granted && firstFailedAttempt !== undefined && (await redis.get(key)) === token;
          if (granted || found) {
            tokens.set(key, token);
            return { token, validUntil: (found ? (firstFailedAttempt ?? sent) : sent) + ttl };
          }
        } catch {
          firstFailedAttempt ??= sent;
        }
        await pause(25 + Math.random() * 25);
      }
    },

    async release(key) {
      const token = tokens.get(key);
      tokens.delete(key);
      if (token === undefined) return false;
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
