// A message must be sent if and only if its order commits. Each message must take effect exactly once
// and in its key's order, no matter how many times it is delivered.
//
//   order  Writes the order, whose ID is new, and notifies the stock service.
//          It may report success only if the order is committed. An empty result is no report.
//   run    Consumes the stream until the process exits. If it fails or its process crashes, the lab
//          restarts it. A message can count as lost after 4 s without progress.
//
// A message for an unknown item always fails. Park (dead-letter) it after at most 10 attempts: store
// its payload in `inbox_trouble`, with `parked` set to true. Never park a valid message before it has
// failed five times. You may count failures during an outage, but you do not have to. The count may
// start over when `run` does.
//
// A parked message must block later messages with the same key, but no others. Keep each blocked
// message, either in `inbox_trouble` or unacknowledged in the stream.
//
// Each service has its own Postgres database, and the broker is Redis. The lab provides a relay that
// publishes each committed `outbox` row to the `messages` stream, with the fields key, number and
// payload. The key is the customer, and the payload is the order's JSON. The relay publishes each
// key's messages in order, but may publish duplicates after a crash. Redis abandons a blocked read as
// soon as its connection is lost.
//
//   orders     orders (id, customer, item, quantity, amount, status)
//              outbox (id, key, number, payload, sent_at)
//                Postgres generates `id`, and the relay sets `sent_at`.
//              outbox_number(key)
//                A function that returns the key's next sequence number, starting at 1.
//   inventory  withdrawal (id, order_id, item, quantity)
//                Inserting a row deducts stock. This is the effect of a message.
//              inbox (key text, number bigint, PRIMARY KEY (key, number))
//              inbox_trouble (key, number, payload, tries, error, parked boolean,
//                             PRIMARY KEY (key, number))
//zh-cn 当且仅当订单提交时，才能发送它的消息。不管投递多少次，每条消息都必须恰好生效一次，同一个 key 的消息按顺序生效。
//zh-cn
//zh-cn   order  写入订单（ID 总是新的），并通知库存服务。订单已提交才能报告成功，返回空值不算报告。
//zh-cn   run    持续消费 Stream，直到进程退出。它报错或进程崩溃时，实验会重启它。
//zh-cn          连续 4 s 没有进展，消息就可能被判为丢失。
//zh-cn
//zh-cn 商品不存在的消息总是处理失败。最多尝试 10 次后，必须把它转为死信：把 payload 存入 `inbox_trouble`，
//zh-cn 并把 `parked` 设为 true。有效的消息在失败五次之前绝不能转为死信。服务不可用期间的失败可以计入，也可以不计入。
//zh-cn `run` 重启后可以重新计数。
//zh-cn
//zh-cn 死信必须阻塞同一个 key 的后续消息，但不能阻塞其他 key。被阻塞的消息必须保留：
//zh-cn 要么存入 `inbox_trouble`，要么留在 Stream 中不确认。
//zh-cn
//zh-cn 每个服务都有自己的 Postgres，broker 是 Redis。实验提供的 relay 会把 `outbox` 中每条已提交的行发布到
//zh-cn `messages` 这个 Stream，字段是 key、number 和 payload。key 是顾客，payload 是订单的 JSON。
//zh-cn relay 按顺序发布同一个 key 的消息，但宕机后可能重复发布。连接一断开，Redis 就会放弃其上阻塞的读取。
//zh-cn
//zh-cn   orders     orders (id, customer, item, quantity, amount, status)
//zh-cn              outbox (id, key, number, payload, sent_at)
//zh-cn                `id` 由 Postgres 生成，`sent_at` 由 relay 填写。
//zh-cn              outbox_number(key)
//zh-cn                一个函数，返回该 key 的下一个序号，从 1 开始。
//zh-cn   inventory  withdrawal (id, order_id, item, quantity)
//zh-cn                插入一行即扣减库存，这就是消息的效果。
//zh-cn              inbox (key text, number bigint, PRIMARY KEY (key, number))
//zh-cn              inbox_trouble (key, number, payload, tries, error, parked boolean,
//zh-cn                             PRIMARY KEY (key, number))
//rules general

// `database` is the service's own Postgres database, with `query`, `transaction` and `session`.
// `broker` is an ioredis connection.
//zh-cn `database` 是这个服务自己的 Postgres，有 `query`、`transaction`、`session`。`broker` 是一个 ioredis 连接。

export * from './naive.ts';
