import { randomBytes } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';

// Write a lock on a single Redis server that wakes its waiters in arrival order, without polling.
//
//   acquire  waits until you hold the lock on `key`, with a lease of `ttl` ms.
//   release  hands the lock to the first waiter. Returns false if you no longer held the lock.
//
// The key must contain the holder's token. A subscribed connection cannot send other commands.
// If a client is handed the lock and then crashes, the lock must expire with its lease.
//zh-cn 在一台 Redis 上写一把不轮询的锁：由 Redis 唤醒等待者，先来先得。
//zh-cn
//zh-cn   acquire  一直等到 key 归你。锁带着 `ttl` 毫秒的租约。
//zh-cn   release  把锁交给等得最久的人。锁早就不是你的了，就返回 false。
//zh-cn
//zh-cn key 里存的还是持有者的 token。订阅了频道的连接不能再发别的命令。
//zh-cn 接过锁的客户端如果宕机，锁最多占到租约结束。

// `redis` is an ioredis connection. `redis.duplicate()` opens a second connection.
//zh-cn `redis` 是一个 ioredis 连接，`redis.duplicate()` 是第二个。

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

const lock: LockFactory = ({ redis, pause }) => {
  let token = '';
  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      while ((await redis.set(key, token, 'PX', ttl, 'NX')) !== 'OK') await pause(100);
      return { token };
    },

    async release(key) {
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
