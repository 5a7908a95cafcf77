// Write the account service for a TCC transaction. A confirmed order must be paid exactly once, and a
// rolled-back order must cost nothing and leave no money reserved.
//
//   try      Reserves the order's amount, so that no other order can spend it, and returns
//            { state: 'tried' }. An error or any other result, such as { state: 'refused', reason },
//            cancels the order. Accept every order that the customer can afford.
//   confirm  Pays the reserved amount to the account 'shop' and records a payment. Returns
//            { state: 'confirmed' }.
//   cancel   Releases the order's reservation, if it has one. Returns { state: 'cancelled' }.
//
// Never pay or release more money than is reserved. The total amount of money must not change.
//
// Each operation receives { branch, request }: the order's ID and the order { id, customer, amount }.
// Any request can arrive twice, late, or at the same time as another. `cancel` can arrive before `try`,
// without it, or after a refusal. If `confirm` or `cancel` fails, the coordinator retries it, and it
// must eventually succeed. The result of a `try` that arrives after `confirm` is ignored.
//
// Your database has these tables:
//   account   (owner text PRIMARY KEY, balance bigint CHECK (balance >= 0), reserved bigint)
//   payment   (id bigint GENERATED ALWAYS AS IDENTITY, order_id text, customer text, amount bigint)
//   tcc_fence (branch text PRIMARY KEY,
//              state text CHECK (state IN ('tried', 'confirmed', 'cancelled')), request jsonb)
// tcc_fence is initially empty.
//zh-cn 写 TCC 事务中的账户服务。已确认的订单必须恰好付款一次；已取消的订单不能扣钱，也不能留下预留的钱。
//zh-cn
//zh-cn   try      预留订单金额，使其他订单无法使用这笔钱，并返回 { state: 'tried' }。报错或其他任何结果，
//zh-cn            例如 { state: 'refused', reason }，都会让订单取消。顾客余额足够的订单都必须接受。
//zh-cn   confirm  把预留的金额付给账户 'shop'，并写入一条付款记录。返回 { state: 'confirmed' }。
//zh-cn   cancel   如果该订单有预留，就释放它。返回 { state: 'cancelled' }。
//zh-cn
//zh-cn 支付或释放的钱绝不能超过已预留的钱。钱的总额不能改变。
//zh-cn
//zh-cn 每个操作的参数都是 { branch, request }，即订单的 ID 和订单 { id, customer, amount }。
//zh-cn 任何请求都可能重复、迟到，或与其他请求同时到达。`cancel` 可能先于 `try` 到达、单独到达，或在拒绝之后到达。
//zh-cn `confirm` 或 `cancel` 失败时协调者会重试，它们最终必须成功。`confirm` 之后才到达的 `try`，其结果会被忽略。
//zh-cn
//zh-cn 你的数据库中有这些表：
//zh-cn   account   (owner text PRIMARY KEY, balance bigint CHECK (balance >= 0), reserved bigint)
//zh-cn   payment   (id bigint GENERATED ALWAYS AS IDENTITY, order_id text, customer text, amount bigint)
//zh-cn   tcc_fence (branch text PRIMARY KEY,
//zh-cn              state text CHECK (state IN ('tried', 'confirmed', 'cancelled')), request jsonb)
//zh-cn tcc_fence 初始为空。
//rules general

// `database.transaction(async (session) => …)` runs its `session.query(statement, values)` calls in
// one transaction, which rolls back if the callback throws. `database.query` runs a statement in
// its own transaction. Both query functions resolve to { rows, rowCount }.
//zh-cn `database.transaction(async (session) => …)` 提交 `session.query(语句, 参数)` 做的改动，抛异常就回滚；
//zh-cn `database.query` 自己就是一个事务。两种 query 都返回 { rows, rowCount }。

export * from './naive.ts';
