// This coordinator runs two-phase commit over XA, using the approach that works on Postgres. Its
// recovery fails when the original coordinator hangs. Fix the recovery. A database can restart.
//
//   order    Commits an order in both databases or in neither. Returns { outcome: 'committed' } or
//            { outcome: 'aborted' }.
//   recover  Resolves every prepared branch, with the same outcome in both databases.
//
// The `orders` database has an initially empty table for the decision log:
//   decisions (id varchar(64) PRIMARY KEY, outcome enum('commit', 'abort'))
//zh-cn 这个协调者用 XA 执行两阶段提交，写法照搬 Postgres。原来的协调者卡住时，它的恢复会失败。请修复恢复逻辑。
//zh-cn 数据库可能重启。
//zh-cn
//zh-cn   order    在两个库中提交订单，或者都不提交。返回 { outcome: 'committed' } 或 { outcome: 'aborted' }。
//zh-cn   recover  了结所有已准备的分支，两个库的结果必须一致。
//zh-cn
//zh-cn `orders` 库中有一张初始为空的表，用于记录决定：
//zh-cn   decisions (id varchar(64) PRIMARY KEY, outcome enum('commit', 'abort'))
//rules two-phase general

// `databases.orders.session(…)` gives its callback a dedicated connection until the callback
// finishes. `databases.orders.query(…)` uses any available connection. Queries resolve to
// { rows, rowCount }. An error's `code` is the mysql2 error name, such as 'ER_XAER_NOTA'.
// `pause(ms)` sleeps.
//zh-cn `databases.orders.session(…)` 把一个连接交给你的函数，直到函数返回；`databases.orders.query(…)` 随便用哪个连接。
//zh-cn 两者都返回 { rows, rowCount }。错误的 `code` 是 mysql2 的错误名，例如'ER_XAER_NOTA'。`pause(ms)` 等待。

export * from './naive.ts';
