import { randomBytes } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

// A lock on a Redis that has a replica, for writes to a store. Keep the store whole when the primary dies.
//
//   acquire  waits until the key is yours.
//   write    writes `value` to the order `key`. It returns false when it was not written.
//   release  gives up your own lock, and never another's.
//
// Your Redis is whoever is the primary; commands fail while there is none.
// The store is this table: orders (id text PRIMARY KEY, status text, fence bigint, at first 0).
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
        // The connection breaks when the primary dies: try again, it will lead to the new one.
        //zh-cn 主库宕机时连接会断：再试一次，它会指向新的主库。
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
