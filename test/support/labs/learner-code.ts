/** Sample learner code for the `redis-lock` lab, and a helper for finding lines in it. */

/** A lock that, like the starter code, deletes the key without checking its owner. */
export const wrongLock = `import type { LockFactory } from 'distributed-lab';

const lock: LockFactory = ({ redis, name, pause }) => ({
  async acquire(key, ttl) {
    while ((await redis.set(key, name, 'PX', ttl, 'NX')) !== 'OK') await pause(50);
    return undefined;
  },

  async release(key) {
    await redis.del(key);
    return true;
  },
});

export default lock;
`;

/** A lock that deletes the key only if it is still the owner. */
export const rightLock = `import type { LockFactory } from 'distributed-lab';

const compareAndDelete = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
let count = 0;

const lock: LockFactory = ({ redis, name, pause }) => {
  let token = '';
  return {
    async acquire(key, ttl) {
      token = \`\${name}-\${++count}-\${Math.random()}\`;
      for (;;) {
        const set = await redis.set(key, token, 'PX', ttl, 'NX').catch(() => null);
        if (set === 'OK' || (await redis.get(key).catch(() => null)) === token) return { token };
        await pause(50);
      }
    },

    async release(key) {
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
`;

/** A lock whose `acquire` never returns. */
export const endlessLock = `import type { LockFactory } from 'distributed-lab';

const lock: LockFactory = ({ pause }) => ({
  async acquire() {
    for (;;) await pause(100);
  },

  async release() {
    return true;
  },
});

export default lock;
`;

/** Returns the 1-based number of the first line that contains `snippet`. */
export function lineWith(code: string, snippet: string): number {
  return code.slice(0, code.indexOf(snippet)).split('\n').length;
}

/** A lock that stores its expiration time in the key. Another client takes over once its own clock passes that time. */
export const clockLock = `import type { LockFactory } from 'distributed-lab';

const lock: LockFactory = ({ redis, pause }) => {
  let until = 0;
  return {
    async acquire(key, ttl) {
      for (;;) {
        until = Date.now() + ttl;
        if ((await redis.setnx(key, until)) === 1) return { token: String(until) };
        const found = await redis.get(key);
        if (found && Number(found) < Date.now() && (await redis.getset(key, until)) === found) return { token: String(until) };
        await pause(30);
      }
    },
    async release(key) {
      if (Date.now() >= until) return false;
      return (await redis.del(key)) === 1;
    },
  };
};

export default lock;
`;
