// Each `lookup` finds the payments service and returns { address } or { unknown: reason }. None of
// the three clients may return a stale address, even during a partition. Only `onEureka` needs to
// change, because the other two are queried only after their servers have detected the partition.
// It can query both 'eureka-1' and 'eureka-2'. The service has one instance, which can register with
// either server.
//
// Each client must return the address while its cluster is healthy, unless a response takes longer
// than 300 ms.
//zh-cn 每个 `lookup` 都查询 payments 服务，返回 { address } 或 { unknown: 原因 }。即使发生分区，
//zh-cn 三个客户端也都不能返回过期的地址。只有 `onEureka` 需要修改，因为另外两个客户端要等服务器发现分区之后才会被查询。
//zh-cn 它可以查询 'eureka-1' 和 'eureka-2'。服务只有一个实例，可以向任意一台服务器注册。
//zh-cn
//zh-cn 集群正常时，每个客户端都必须返回地址，除非某个响应超过 300 ms 还没到达。
//rules general

//omit Returns 'unknown'
export * from './naive.ts';
