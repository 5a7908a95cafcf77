import { randomBytes } from 'node:crypto';
import type { LockFactory, Redis, RedisMastersTools } from 'distributed-lab';

// Write a lock on five independent Redis masters. A client needs votes from a majority to hold it.
//
//   acquire  waits while another client holds the lock. Each vote has a lease of `ttl` ms.
//            If a majority of the masters do not respond, it refuses the request
//            and leaves no keys on the remaining masters.
//   release  releases your own lock, never another client's.
//            Returns false if you no longer held the lock.
//
// A command fails if its master is down. If the master or the network is slow, the response arrives
// late or not at all.
//zh-cn 在五台相互独立的 Redis 上写一把锁：谁拿到多数票，锁就归谁。
//zh-cn
//zh-cn   acquire  锁在别人手里就等。每一票都带着 `ttl` 毫秒的租约。
//zh-cn            多数节点不响应时，拒绝加锁，并且不在响应的节点上留下任何东西。
//zh-cn   release  只释放自己的锁，绝不碰别人的。
//zh-cn            锁早就不是你的了，就返回 false。
//zh-cn
//zh-cn 节点宕机时，命令会失败；节点或链路慢的时候，响应来得很晚，甚至永远不来。

// `masters` is an array of five ioredis connections. To refuse a request, throw refusal('reason').
// `acquire` may return { token, validUntil }. `token` is the value you stored in the key, and
// `validUntil` is the performance.now() time at which your majority expires.
//zh-cn `masters` 是五个 ioredis 连接。要拒绝加锁，就抛出 refusal('原因')。
//zh-cn `acquire` 可以返回 { token, validUntil }：你写进 key 的值，以及多数票到什么时候为止，
//zh-cn 按 performance.now() 的时钟算。

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
return 0`;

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
