/** Files that a learner may have written for the lab redis-lock, and how a test finds its way in them. */

/** As the exercise is given: releases whatever is there. */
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

/** Releases its own lock only. */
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

/** Waits, and never comes to an end. */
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

/** Number of the line that contains `words`, from 1. */
export function lineWith(code: string, words: string): number {
  return code.slice(0, code.indexOf(words)).split('\n').length;
}

/** Writes when its lease is over into the key, by its own clock; whoever finds that time past takes the lock. */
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
