// Each order must end up in the same state as its payment, and each paid order must ship exactly one
// book. Never ship an unpaid order, or one that you have already recorded as refunded.
//
//   accountService  pay, refund  Update the payment and notify the order service. Return only after
//                                the change is committed. Its notification must survive a crash.
//                                An order is paid once, and refunded only after that.
//                   run          Sends pending notifications until the process exits. If it fails
//                                or its process crashes, the lab restarts it.
//                   payment      Returns a payment's current state to the order service.
//   orderService    notify       Handles a notification. A 'paid' notification ships a book.
//                   reconcile    Called after the sender has given up. One call must bring every order
//                                up to date, however many there are. Some orders are unpaid. It can be
//                                called again, and while notifications arrive.
//
// A notification is { key, version, body }: the order ID, a number that increases with each change,
// and 'paid' or 'refunded'. It can arrive late, out of order or more than once.
//
// Try an unacknowledged notification 5 to 10 times at growing intervals, such as 50, 100, 200 and
// 400 ms, and then give up and leave no row 'pending'. (A real payment platform retries for about a
// day.) Jitter may shrink single intervals. An attempt may count even if a crash or a database error
// prevents it. A notification can count as lost after 4 s without progress.
//
// `call` returns when the other service acknowledges the request. It fails on an error response or on
// no response, but the request may still have been processed.
//
// Each service has its own Postgres database:
//
//   accounts  payment (order_id, customer, amount, state, version)
//               A trigger moves the money when `state` changes.
//             notification (key text, version bigint, body jsonb, state text DEFAULT 'pending',
//                           tries int DEFAULT 0, next_try timestamptz DEFAULT now(),
//                           problem text, PRIMARY KEY (key, version))
//               `state` is 'pending', 'acknowledged' or 'given up'.
//   orders    orders (id, customer, item, quantity, amount, status)
//               `status` is 'placed', 'paid' or 'refunded'.
//             shipment (id, order_id)
//               Postgres generates `id`.
//             received (key text PRIMARY KEY, version bigint NOT NULL)
//zh-cn 每笔订单的最终状态必须与它的付款一致，每笔已付款的订单必须恰好发一本书。
//zh-cn 未付款的订单，以及已记录为退款的订单，绝不能发货。
//zh-cn
//zh-cn   accountService  pay、refund  更新付款，并通知订单服务。改动提交之后才能返回，
//zh-cn                                对应的通知不能因宕机而丢失。每笔订单只付款一次，付款之后才会退款。
//zh-cn                   run          持续发送待发的通知，直到进程退出。它报错或进程崩溃时，实验会重启它。
//zh-cn                   payment      向订单服务返回一笔付款的当前状态。
//zh-cn   orderService    notify       处理一条通知。收到 'paid' 通知就发一本书。
//zh-cn                   reconcile    在发送方放弃之后调用。无论有多少订单，一次调用都必须把它们全部更新到
//zh-cn                                最新状态。有些订单还没有付款。它可能被重复调用，也可能与通知同时发生。
//zh-cn
//zh-cn 通知是 { key, version, body }，即订单 ID、每次变更都递增的版本号，以及 'paid' 或 'refunded'。
//zh-cn 通知可能迟到、乱序或重复。
//zh-cn
//zh-cn 未确认的通知要尝试 5 到 10 次，间隔逐渐增大，例如 50、100、200 和 400 ms，然后放弃，
//zh-cn 不要留下 'pending' 的行。（真实的支付平台会重试一天左右。）个别间隔可以因抖动而缩短。
//zh-cn 因宕机或数据库错误而没有发出的尝试也可以计入。连续 4 s 没有进展，通知就可能被判为丢失。
//zh-cn
//zh-cn `call` 在对方确认请求后返回。对方返回错误或没有响应时，调用失败，但请求仍可能已被处理。
//zh-cn
//zh-cn 每个服务都有自己的 Postgres：
//zh-cn
//zh-cn   accounts  payment (order_id, customer, amount, state, version)
//zh-cn               `state` 改变时，触发器会划转资金。
//zh-cn             notification (key text, version bigint, body jsonb, state text DEFAULT 'pending',
//zh-cn                           tries int DEFAULT 0, next_try timestamptz DEFAULT now(),
//zh-cn                           problem text, PRIMARY KEY (key, version))
//zh-cn               `state` 是 'pending'、'acknowledged' 或 'given up'。
//zh-cn   orders    orders (id, customer, item, quantity, amount, status)
//zh-cn               `status` 是 'placed'、'paid' 或 'refunded'。
//zh-cn             shipment (id, order_id)
//zh-cn               `id` 由 Postgres 生成。
//zh-cn             received (key text PRIMARY KEY, version bigint NOT NULL)
//rules general

// `database` is the service's own Postgres database, with `query`, `transaction` and `session`.
// `pause(ms)` waits for the given number of milliseconds.
// `call(process, operation, request)` resolves to the response, and rejects if the call fails.
//zh-cn `database` 是这个服务自己的 Postgres，有 `query`、`transaction`、`session`。`pause(ms)` 用来等待。
//zh-cn `call(进程, 操作, 请求)` 返回响应，调用失败时抛出异常。

//omit The payment succeeds
//omit Returns the current state
export * from './naive.ts';
