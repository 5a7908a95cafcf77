import type { LockFactory } from 'distributed-lab';

// Write a lock on a single Redis server that tolerates slow holders, crashes and lost responses.
//
//   acquire  waits until you hold the lock on `key`, with a lease of `ttl` ms.
//   release  releases your own lock, never another client's.
//            Returns false if you no longer held the lock.
//zh-cn 在一台 Redis 上写一把锁：持有者变慢、宕机，或者响应丢了，它都要守得住。
//zh-cn
//zh-cn   acquire  一直等到 key 归你。锁带着 `ttl` 毫秒的租约。
//zh-cn   release  只释放自己的锁，绝不碰别人的。
//zh-cn            锁早就不是你的了，就返回 false。

// `redis` is an ioredis connection. Commands reject on network errors.
// `acquire` may return { token, validUntil }. `token` is the value you stored in the key, and
// `validUntil` is the performance.now() time at which the lease expires.
//zh-cn `redis` 是一个 ioredis 连接；网络出错时，命令会抛异常。
//zh-cn `acquire` 可以返回 { token, validUntil }：你写进 key 的值，以及租约到什么时候为止，
//zh-cn 按 performance.now() 的时钟算。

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
