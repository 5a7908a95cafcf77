// This coordinator runs two-phase commit across three databases, but keeps its decision only in
// memory. Make the decision survive a coordinator crash.
//
//   order    Commits an order in all databases or in none. Returns { outcome: 'committed' } or
//            { outcome: 'aborted' }.
//   recover  Resolves every prepared transaction, with the same outcome in all databases. It may fail
//            if Postgres reports one as busy, and is then called again.
//
// The `orders` database has an initially empty table for the decision log:
//   decisions (id text PRIMARY KEY, outcome text CHECK (outcome IN ('commit', 'abort')),
//              decided timestamptz DEFAULT …)
//zh-cn 这个协调者跨三个库执行两阶段提交，但只把决定记在内存里。请让决定在协调者宕机后也不丢失。
//zh-cn
//zh-cn   order    在所有库中提交订单，或者都不提交。返回 { outcome: 'committed' } 或 { outcome: 'aborted' }。
//zh-cn   recover  了结所有已准备的事务，各库的结果必须一致。Postgres 报告某个事务正忙时可以报错，之后它会被再次调用。
//zh-cn
//zh-cn `orders` 库中有一张初始为空的表，用于记录决定：
//zh-cn   decisions (id text PRIMARY KEY, outcome text CHECK (outcome IN ('commit', 'abort')),
//zh-cn              decided timestamptz DEFAULT …)
//rules two-phase general

// `databases.orders.query(sql, values)` resolves to { rows, rowCount }. If a query fails, the
// error's `code` is the SQLSTATE.
//zh-cn `databases.orders.query(sql, 参数)` 返回 { rows, rowCount }。错误的 `code` 是 SQLSTATE。

export * from './naive.ts';
