import { randomBytes } from 'node:crypto';
import type { WritingLockFactory } from 'distributed-lab';

// The `release` method is already correct. Make the store reject late writes, and hold the lock
// until the work is finished. The lock can be idle for up to 12 hours.
//
//   acquire  waits until you hold the lock on `key`.
//   write    writes `value` to the order `key`. Returns false if nothing was written.
//   release  releases your own lock, never another client's.
//
// Store schema: orders (id text PRIMARY KEY, status text, fence bigint). fence starts at 0.
//zh-cn 释放已经写对了。你要做的是：不让迟到的写入进存储，业务没执行完时不丢锁。锁最长可能空闲 12 小时。
//zh-cn
//zh-cn   acquire  一直等到 key 归你。
//zh-cn   write    把 `value` 写进订单 `key`。没写成就返回 false。
//zh-cn   release  只释放自己的锁，绝不碰别人的。
//zh-cn
//zh-cn 存储就是这张表：orders (id text PRIMARY KEY, status text, fence bigint，初始为 0)。

// `redis` is an ioredis connection.
// `postgres.query(statement, values)` resolves with { rows, rowCount }.
// `acquire` may return { token, fence, validUntil, lost }. `fence` is the fencing token, and `lost`
// is an AbortSignal that stops the work. If a renewal fails, retry it or signal `lost` in time.
//zh-cn `redis` 是一个 ioredis 连接。`postgres.query(语句, 参数)` 返回 { rows, rowCount }。
//zh-cn `acquire` 可以返回 { token, fence, validUntil, lost }：`fence` 是隔离令牌（fencing token），
//zh-cn `lost` 是一个 AbortSignal，触发时业务就停止。续租失败时，要么重试，要么及时触发 `lost`。

const compareAndDelete = `
if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1])
end
return 0`;

const lock: WritingLockFactory = ({ redis, postgres, pause }) => {
  let token = '';
  return {
    async acquire(key, ttl) {
      token = randomBytes(20).toString('hex');
      while ((await redis.set(key, token, 'PX', ttl, 'NX')) !== 'OK') await pause(50);
      return { token };
    },

    async write(key, value) {
      await postgres.query('UPDATE orders SET status = $2 WHERE id = $1', [key, value]);
      return true;
    },

    async release(key) {
      return (await redis.eval(compareAndDelete, 1, key, token)) === 1;
    },
  };
};

export default lock;
