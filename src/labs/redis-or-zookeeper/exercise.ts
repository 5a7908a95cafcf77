// Write a lock on a single Redis server that wakes its waiters instead of making them poll. Waiters
// that no fault affects must acquire it in arrival order.
//
//   acquire  Waits until you hold the lock on `key`. The key must contain the holder's token.
//   release  Hands the lock to the first waiter, which must acquire it within 800 ms unless a fault
//            affects it. The lease is the waiter's own `ttl`. A handover may go to a crashed waiter.
//
// Under contention, an acquisition may cost at most six commands on average. Any holder or waiter can
// crash. When a crashed holder's lease expires, a waiter must acquire the lock within 1 s, but no
// sooner. A subscribed connection cannot send other commands.
//zh-cn 在一台 Redis 上写一把锁：唤醒等待者，而不是让它们轮询。未受故障影响的等待者必须按到达顺序拿到锁。
//zh-cn
//zh-cn   acquire  一直等到持有 `key` 上的锁。key 中必须存放持有者的 token。
//zh-cn   release  把锁交给第一个等待者，未受故障影响时它必须在 800 ms 内拿到锁。
//zh-cn            租约是该等待者自己的 `ttl`。允许把锁交给已经宕机的等待者。
//zh-cn
//zh-cn 有竞争时，平均每次加锁最多只能用六条命令。任何持有者或等待者都可能宕机。宕机的持有者的租约过期后，
//zh-cn 等待者必须在 1 s 内拿到锁，但不能在过期之前拿到。订阅了频道的连接不能发送其他命令。
//rules lock own-lock lease general

// `redis` is an ioredis connection. `redis.duplicate()` opens a second connection.
//zh-cn `redis` 是一个 ioredis 连接，`redis.duplicate()` 是第二个。

export { default } from './polling.ts';
