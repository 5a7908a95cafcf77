// Write a fair ZooKeeper lock. Waiters that no fault affects must acquire it in arrival order.
//
//   acquire  Waits until you are first in the queue under the znode `key`. A dropped connection must
//            not make it fail.
//   release  Leaves the queue. It may wait while ZooKeeper is unreachable.
//
// Any waiter can crash. After a connection loss, a request may or may not have been applied. A node
// that your client has abandoned in its current session must not block the queue for more than 500 ms.
//zh-cn 在 ZooKeeper 上写一把公平锁。未受故障影响的等待者必须按到达顺序拿到锁。
//zh-cn
//zh-cn   acquire  在 znode `key` 下排队，一直等到排在第一位。连接断开不能导致它失败。
//zh-cn   release  离开队列。连不上 ZooKeeper 时可以等待。
//zh-cn
//zh-cn 任何等待者都可能宕机。连接断开后，请求可能已经执行，也可能没有。
//zh-cn 客户端在当前会话中遗留的节点阻塞队列的时间不能超过 500 ms。
//rules lock own-lock session general

// `zookeeper` is a session with the methods create, delete, exists, get, set and children.
// A failed request rejects with an error that has a `code`, such as 'NoNode', 'NodeExists' or
// 'ConnectionLoss'. Every request rejects while `zookeeper.state` is not 'connected'.
// `acquire` may return { token }, where `token` is the path of your node.
//zh-cn `zookeeper` 是一个会话，有 create、delete、exists、get、set、children。请求失败时抛出的
//zh-cn 错误带有 `code`：'NoNode'、'NodeExists'、'ConnectionLoss'。
//zh-cn `zookeeper.state` 不是 'connected' 的时候，所有请求都会失败。
//zh-cn `acquire` 可以返回 { token }：你的节点的路径。

//omit Joins the queue
//omit Resolves when
export { default } from './naive.ts';
