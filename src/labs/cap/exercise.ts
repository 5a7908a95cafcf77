// Look up a service. Return an address only if it was current at some point during the lookup. If you
// cannot confirm that, for example on the minority side of a partition, report it as unknown.
//
//   lookup  Receives { service }. Returns { address } or { unknown: reason }. An error counts as
//           unknown, and a service that is not registered has no address.
//
// If your server is part of a majority that has a leader, you must return the address, unless a
// response takes longer than 500 ms. Lookups must succeed again within 10 s after a fault ends.
//
// `zookeeper` is a session with one of the three servers. A service's address is stored in the znode
// `/services/<service>`. The parent znode, `/services`, has no data.
//zh-cn 查询服务的地址。返回的地址必须在本次查询期间的某一刻是最新的。如果无法确认，比如处在分区的少数派一侧，
//zh-cn 就返回“未知”。
//zh-cn
//zh-cn   lookup  参数是 { service }。返回 { address } 或 { unknown: 原因 }。报错也算“未知”。
//zh-cn           未注册的服务没有地址。
//zh-cn
//zh-cn 如果所连的服务器属于有 leader 的多数派，就必须返回地址，除非某个响应超过 500 ms 还没到达。
//zh-cn 故障结束后 10 s 内，查询必须恢复正常。
//zh-cn
//zh-cn `zookeeper` 是与三台服务器之一建立的会话。
//zh-cn 服务的地址存放在节点 `/services/<service>` 中。父节点 `/services` 没有数据。
//rules general

// `pause(ms)` sleeps for `ms` milliseconds.
//zh-cn `pause(ms)` 用来等待。

//omit The service's address
export * from './naive.ts';
