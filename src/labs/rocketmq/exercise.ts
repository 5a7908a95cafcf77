// Deduct stock exactly once for each committed order, and never for an uncommitted order. Every half
// message must eventually be committed or rolled back.
//
//   orderService.order  Writes the order, whose ID is new, and notifies the stock service.
//                       It may report success only if the order is committed. An empty result is no report.
//   orderService.run    Responds to the broker's status checks with a commit or a rollback. If you
//                       send neither, the broker checks again, up to 15 times in total. If it gives
//                       up, an operator resumes the checks later.
//   stockService.run    Inserts a withdrawal for each order.
//
// A status check can arrive while `order` is still running, and a message can be delivered more than
// once. Use the order ID as the message's key. If `run` fails, the lab calls it again. A message can
// count as lost after 10 s without progress.
//
// Each service has its own database:
//
//   orders     orders (id, customer, item, quantity, amount, status)
//              message_transaction (id PRIMARY KEY, state)
//                `state` is 'committed' or 'rolled-back'.
//   inventory  withdrawal (order_id, item, quantity)
//              inbox (key PRIMARY KEY)
//zh-cn 每笔已提交的订单必须恰好扣减一次库存，未提交的订单绝不能扣减。每条半消息最终都必须被提交或回滚。
//zh-cn
//zh-cn   orderService.order  写入订单（ID 总是新的），并通知库存服务。订单已提交才能报告成功，返回空值不算报告。
//zh-cn   orderService.run    用 commit 或 rollback 响应 broker 的回查。两者都不发送时，broker 会再次回查，
//zh-cn                       总共最多 15 次。broker 放弃之后，运维人员会重新发起回查。
//zh-cn   stockService.run    为每笔订单插入一条出库记录。
//zh-cn
//zh-cn 回查可能在 `order` 仍在运行时到达，消息也可能重复投递。消息的 key 用订单的 ID。
//zh-cn `run` 报错时，实验会再次调用它。连续 10 s 没有进展，消息就可能被判为丢失。
//zh-cn
//zh-cn 每个服务都有自己的数据库：
//zh-cn
//zh-cn   orders     orders (id, customer, item, quantity, amount, status)
//zh-cn              message_transaction (id PRIMARY KEY, state)
//zh-cn                `state` 是 'committed' 或 'rolled-back'。
//zh-cn   inventory  withdrawal (order_id, item, quantity)
//zh-cn              inbox (key PRIMARY KEY)
//rules general

export * from './naive.ts';
