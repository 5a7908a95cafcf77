// Write a lock on five independent Redis masters. A client holds the lock only while it has unexpired
// votes from a majority.
//
//   acquire  Waits while another client holds the lock on `key`. It must succeed if only a minority
//            of the masters fail. If a majority are down, it must refuse the request within 1 s.
//   release  Releases the lock.
//
// A failed attempt or a release must leave none of your keys on any master that you can reach, even
// one that did not respond. A command fails if its master is down. If the master or the network is
// slow, the response arrives late or not at all. Waiting for it counts toward no time limit.
//zh-cn 在五台相互独立的 Redis 上写一把锁。客户端只有在持有多数节点未过期的投票时，才算持有锁。
//zh-cn
//zh-cn   acquire  其他客户端持有 `key` 上的锁时就等待。只有少数节点故障时必须成功。
//zh-cn            多数节点宕机时，必须在 1 s 内拒绝请求。
//zh-cn   release  释放锁。
//zh-cn
//zh-cn 尝试失败或释放锁之后，不能在任何连得上的节点上留下自己的 key，没有响应过的节点也一样。
//zh-cn 节点宕机时命令会失败。节点或网络很慢时，响应会迟到或永远不到，等待它的时间不计入各项时限。
//rules lock lease general

// `masters` is an array of five ioredis connections. To refuse a request, throw refusal('reason').
// `acquire` may return { token, validUntil }. `token` is the value you stored in the key, and
// `validUntil` is the performance.now() time at which your majority expires.
//zh-cn `masters` 是五个 ioredis 连接。要拒绝加锁，就抛出 refusal('原因')。
//zh-cn `acquire` 可以返回 { token, validUntil }：你写进 key 的值，以及多数票到什么时候为止，
//zh-cn 按 performance.now() 的时钟算。

export { default } from './naive.ts';
