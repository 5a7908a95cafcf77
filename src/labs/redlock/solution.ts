import { randomBytes } from 'node:crypto';
import type { LockFactory, Redis, RedisMastersTools } from 'distributed-lab';

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
return 0`;

type Vote = 'granted' | 'refused' | 'silent';

const lock: LockFactory<RedisMastersTools> = ({ masters, pause, refusal }) => {
  const majority = Math.floor(masters.length / 2) + 1;
  let token = '';
  /** Timeout for each master in milliseconds, much shorter than the lease. */
  let limit = 0;

  async function ask(redis: Redis, key: string, ttl: number): Promise<Vote> {
    const request = redis
      .set(key, token, 'PX', ttl, 'NX')
      .then((reply): Vote => (reply === 'OK' ? 'granted' : 'refused'));
    return Promise.race([request, pause(limit).then((): Vote => 'silent')]).catch((): Vote => 'silent');
  }

  /** Releases the lock on every master. Even a master that timed out may have granted the lock. */
  async function releaseVotes(key: string): Promise<boolean> {
    const releases = masters.map((redis) => redis.eval(compareAndDelete, 1, key, token).catch(() => 0));
    const answers = await Promise.all(releases.map((answer) => Promise.race([answer, pause(limit)])));
    return answers.filter((answer) => answer === 1).length >= majority;
  }

  return {
    async acquire(key, ttl) {
      limit = Math.max(10, ttl / 5);
      for (;;) {
        // Use a new token for each attempt, so late votes from earlier attempts do not count.
        token = randomBytes(20).toString('hex');
        const sent = performance.now();
        const votes = await Promise.all(masters.map((redis) => ask(redis, key, ttl)));
        const count = (vote: Vote): number => votes.filter((other) => other === vote).length;
        // The lease starts when the requests are sent. Subtract 1% plus 2 ms for clock drift.
        const validUntil = sent + ttl - (ttl * 0.01 + 2);
        if (count('granted') >= majority && performance.now() < validUntil) return { token, validUntil };
        await releaseVotes(key);
        if (count('silent') >= majority)
          throw refusal(`${count('silent')} of ${masters.length} masters did not respond`);
        await pause(20 + Math.random() * 60);
      }
    },

    release: releaseVotes,
  };
};

export default lock;
