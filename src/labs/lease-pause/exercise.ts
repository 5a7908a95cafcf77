// The `release` operation is already correct. Make the store reject late writes, and hold the lock
// until the work is finished.
//
//   acquire  Waits until you hold the lock on `key`. It can report a fencing token as `fence`.
//   write    Writes `value` to the order `key`.
//   release  Releases the lock.
//
// The lab does its work between `acquire` and `release`, and the work can outlast `ttl`. Keep the lock
// for as long as the work lasts. If a fault hinders a renewal, retry it or signal `lost`, which stops
// the work. If the lease expires, you must signal `lost` within half a lease, even if Redis never
// responds. Do not signal it while renewals succeed.
//
// Store schema: orders (id text PRIMARY KEY, status text, fence bigint). `fence` starts at 0.
//zh-cn `release` 已经写对了。请让存储拒绝迟到的写入，并在业务完成之前一直持有锁。
//zh-cn
//zh-cn   acquire  一直等到持有 `key` 上的锁。可以通过 `fence` 报告隔离令牌（fencing token）。
//zh-cn   write    把 `value` 写入订单 `key`。
//zh-cn   release  释放锁。
//zh-cn
//zh-cn 实验在 `acquire` 和 `release` 之间执行业务，业务耗时可能超过 `ttl`。业务执行期间必须一直持有锁。
//zh-cn 故障妨碍续租时，要么重试，要么发出 `lost` 信号让业务停止。租约一旦过期，即使 Redis 一直没有响应，
//zh-cn 也必须在半个租约之内发出 `lost` 信号。续租正常时不能发出该信号。
//zh-cn
//zh-cn 存储的表结构：orders (id text PRIMARY KEY, status text, fence bigint)。`fence` 初始为 0。
//rules lock own-lock lease store general

// `redis` is an ioredis connection.
// `postgres.query(statement, values)` resolves with { rows, rowCount }.
// `acquire` may return { token, fence, validUntil, lost }. `validUntil` is the performance.now()
// time at which the lease expires. `lost` is an AbortSignal: abort it to signal `lost`.
//zh-cn `redis` 是一个 ioredis 连接。`postgres.query(语句, 参数)` 返回 { rows, rowCount }。
//zh-cn `acquire` 可以返回 { token, fence, validUntil, lost }：`validUntil` 是租约到期时 performance.now() 的值。
//zh-cn `lost` 是一个 AbortSignal，中止它即发出 `lost` 信号。

export { default } from './naive.ts';
