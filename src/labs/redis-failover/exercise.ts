import { randomBytes } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

// This lock runs on a replicated Redis and protects writes to a store. Keep the stored data correct
// when the primary crashes.
//
//   acquire  waits until you hold the lock on `key`.
//   write    writes `value` to the order `key`. Returns false if nothing was written.
//   release  releases your own lock, never another client's.
//
// Your Redis connection goes to the current primary. Commands fail while there is no primary.
// Store schema: orders (id text PRIMARY KEY, status text, fence bigint). fence starts at 0.
//zh-cn 锁在一台有从库的 Redis 上，保护的是对存储的写入。主库宕机时，存储里的数据也不能坏。
//zh-cn
//zh-cn   acquire  一直等到 key 归你。
//zh-cn   write    把 `value` 写进订单 `key`。没写成就返回 false。
//zh-cn   release  只释放自己的锁，绝不碰别人的。
//zh-cn
//zh-cn 你连的 Redis 总是当前的主库；没有主库的时候，命令会失败。
//zh-cn 存储就是这张表：orders (id text PRIMARY KEY, status text, fence bigint，初始为 0)。

// `redis` is an ioredis connection.
// `postgres.query(statement, values)` resolves with { rows, rowCount }.
// `acquire` may return { token, fence }.
//zh-cn `redis` 是一个 ioredis 连接。
//zh-cn `postgres.query(语句, 参数)` 返回 { rows, rowCount }。
//zh-cn `acquire` 可以返回 { token, fence }。

const takeAndCount = `
if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then
  return redis.call('incr', KEYS[2])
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
  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      for (;;) {
        // The connection drops when the primary crashes. A retry reaches the new primary.
        //zh-cn 主库宕机时连接会断开，重试会连到新的主库。
        fence = Number(await redis.eval(takeAndCount, 2, key, `fence:${key}`, token, ttl).catch(() => 0));
        if (fence > 0) return { token, fence };
        await pause(50);
      }
    },

    async write(key, value) {
      const { rowCount } = await postgres.query(
        'UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3',
        [key, value, fence],
      );
      return rowCount === 1;
    },

    async release(key) {
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
