// Write a ZooKeeper lock that wakes only the next waiter each time it is released.
//
//   acquire  Waits until you hold the lock on the znode `key`.
//   release  Releases the lock. The check tolerates at most two woken waiters. A waiter that polls
//            counts as woken.
//
// When a crashed holder's session expires, a waiter must acquire the lock within 1 s.
//
// A node is persistent or ephemeral, and either kind can be sequential. Ephemeral nodes cannot have
// children. A watch fires only once.
//zh-cn 在 ZooKeeper 上写一把锁，每次释放时只唤醒下一个等待者。
//zh-cn
//zh-cn   acquire  一直等到持有 znode `key` 上的锁。
//zh-cn   release  释放锁。检查最多容许两个等待者被唤醒，轮询的等待者也算被唤醒。
//zh-cn
//zh-cn 宕机的持有者的会话过期后，等待者必须在 1 s 内拿到锁。
//zh-cn
//zh-cn 节点分为持久节点和临时节点，两种都可以带序号。临时节点不能有子节点。watch 只触发一次。
//rules lock own-lock session general

// `zookeeper` is a session with the methods create, delete, exists, get, set and children.
// A node's mode is 'persistent', 'ephemeral', 'persistent-sequential' or 'ephemeral-sequential'.
// `acquire` may return { token }, where `token` is the path of your node.
//zh-cn `zookeeper` 是一个会话，有 create、delete、exists、get、set、children。
//zh-cn 节点的类型是 'persistent'、'ephemeral'、'persistent-sequential' 或 'ephemeral-sequential'。
//zh-cn `acquire` 可以返回 { token }：你的节点的路径。

export { default } from './naive.ts';
