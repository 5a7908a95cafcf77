// This lock runs on a replicated Redis and protects writes to a store. Keep the stored data correct
// when the primary crashes.
//
//   acquire  Waits until you hold the lock on `key`. It can report a fencing token as `fence`.
//   write    Writes `value` to the order `key`.
//   release  Releases the lock.
//
// Your Redis connection goes to the current primary, and commands fail while there is none. The new
// primary can lack any recent write. A failover can therefore give the lock two holders, which is
// allowed. The rules for the store still apply, and clients must be able to acquire the lock again.
// Once the replica has lagged or been promoted, `release` may return either result.
//
// Store schema: orders (id text PRIMARY KEY, status text, fence bigint). `fence` starts at 0.
//zh-cn 这把锁运行在带从库的 Redis 上，保护对存储的写入。主库宕机时，存储中的数据必须保持正确。
//zh-cn
//zh-cn   acquire  一直等到持有 `key` 上的锁。可以通过 `fence` 报告隔离令牌（fencing token）。
//zh-cn   write    把 `value` 写入订单 `key`。
//zh-cn   release  释放锁。
//zh-cn
//zh-cn Redis 连接总是指向当前的主库，没有主库时命令会失败。新主库可能缺少最近的任何写入，
//zh-cn 所以主从切换后允许锁有两个持有者。但关于存储的规则仍然适用，客户端也必须还能拿到锁。
//zh-cn 副本落后过或被提升之后，`release` 返回 true 或 false 都可以。
//zh-cn
//zh-cn 存储的表结构：orders (id text PRIMARY KEY, status text, fence bigint)。`fence` 初始为 0。
//rules lock lease store general

// `redis` is an ioredis connection.
// `postgres.query(statement, values)` resolves with { rows, rowCount }.
// `acquire` may return { token, fence }.
//zh-cn `redis` 是一个 ioredis 连接。
//zh-cn `postgres.query(语句, 参数)` 返回 { rows, rowCount }。
//zh-cn `acquire` 可以返回 { token, fence }。

export { default } from './naive.ts';
