import type { ServiceTools } from 'distributed-lab';

// Write a saga coordinator. Every order must either complete or be fully compensated, no matter which
// process crashes or when. Once `approve` has taken effect, the order must stay approved.
//
//   order    Processes one order. Returns { order, state } with the order's ID and its final outcome,
//            'approved' or 'rejected'. Unless a fault occurs, reject an order only if a service
//            refuses it. If a fault hides the outcome, fail with an error or return 'pending'.
//   recover  Runs once after a restart. Finishes every unfinished saga before it returns, including
//            sagas that another process started.
//
// Several coordinators share the log, and each handles several orders at once. One coordinator's
// `recover` can run while another coordinator is still working on the same saga.
//
// Others can read the shop's balance at any time, so never charge for an item that is sold out, even
// if you then refund the charge. You may refund a charge after a call has failed.
//
// If 10 calls in a row fail, you may leave the saga for an operator. It must then stay in `saga_log`,
// with a state other than 'approved' or 'rejected'. `recover` may then stop, because it runs again after
// the outage. You may also keep retrying until the service is back. If a query on the log fails, you
// may fail with an error, and the coordinator is then restarted.
//
// `call` sends an operation to a service. Always pass the original order. The call returns
// { state: 'done' }, { state: 'refused', reason } or { state: 'compensated' }. If it fails or times
// out, the step may already have run, or may still run later.
//
//   order-service    open, reject (compensates open), approve (refused only before open or after reject)
//   stock-service    reserve, unreserve (compensates reserve)
//   account-service  charge, refund (compensates charge)
//
// The services are idempotent: a repeated call changes nothing and returns the same result. If a
// compensation arrives before its step, the service skips that step when it arrives.
// Compensating a step that was refused returns 'refused' again, because there is nothing to undo.
//
// Your database has this table:
//   saga_log (id text PRIMARY KEY, request jsonb NOT NULL, state text NOT NULL)
//zh-cn 写一个 Saga 协调者。不管哪个进程在何时宕机，每笔订单要么全部完成，要么全部补偿。
//zh-cn `approve` 一旦生效，订单就必须保持已确认状态。
//zh-cn
//zh-cn   order    处理一笔订单。返回 { order, state }，即订单 ID 和最终结果（'approved' 或 'rejected'）。
//zh-cn            没有故障时，只有服务拒绝了订单，才能拒绝它。如果因故障无法确定结果，可以报错或返回 'pending'。
//zh-cn   recover  重启后调用一次。返回之前要完成所有未结束的 Saga，包括其他进程发起的 Saga。
//zh-cn
//zh-cn 多个协调者共用一份日志，每个协调者都会同时处理多笔订单。一个协调者执行 `recover` 时，
//zh-cn 另一个协调者可能仍在处理同一个 Saga。
//zh-cn
//zh-cn 其他进程随时可能读取店家的余额，所以绝不能为已售罄的商品扣款，即使随后退款也不行。调用失败之后可以退款。
//zh-cn
//zh-cn 如果连续 10 次调用都失败，可以把 Saga 留待人工处理。此时它必须留在 `saga_log` 中，
//zh-cn 且状态不能是 'approved' 或 'rejected'。这时 `recover` 可以就此停止，因为故障结束后它会再次运行。
//zh-cn 也可以一直重试到服务恢复。日志查询失败时可以报错，协调者随后会被重启。
//zh-cn
//zh-cn `call` 调用某个服务的操作，每次都要传入原始订单。它返回 { state: 'done' }、{ state: 'refused', reason } 或
//zh-cn { state: 'compensated' }。调用失败或超时的时候，该步骤可能已经执行，也可能稍后才执行。
//zh-cn
//zh-cn   order-service    open、reject（补偿 open）、approve（只在 open 之前或 reject 之后才会被拒绝）
//zh-cn   stock-service    reserve、unreserve（补偿 reserve）
//zh-cn   account-service  charge、refund（补偿 charge）
//zh-cn
//zh-cn 这些服务都是幂等的：重复调用不会改变任何数据，返回的结果也相同。如果补偿先于步骤到达，服务会跳过后到的步骤。
//zh-cn 补偿已被拒绝的步骤仍返回 'refused'，因为没有需要撤销的内容。
//zh-cn
//zh-cn 你的数据库中有这张表：
//zh-cn   saga_log (id text PRIMARY KEY, request jsonb NOT NULL, state text NOT NULL)
//rules general

// `database.query(statement, values)` resolves to { rows, rowCount }. `pause(ms)` sleeps.
// `call(process, operation, request)` resolves to the response, and rejects if the call fails.
//zh-cn `database.query(语句, 参数)` 返回 { rows, rowCount }；`pause(ms)` 用来等待。
//zh-cn `call(进程, 操作, 请求)` 返回响应，调用失败时抛出异常。

interface Order {
  readonly id: string;
}

interface Outcome {
  readonly state: 'done' | 'refused' | 'compensated';
  readonly reason?: string;
}

const steps = [
  { service: 'order-service', operation: 'open' },
  { service: 'account-service', operation: 'charge' },
  { service: 'stock-service', operation: 'reserve' },
  { service: 'order-service', operation: 'approve' },
];

export const coordinator = ({ call }: ServiceTools) => ({
  async order(order: Order) {
    for (const { service, operation } of steps) {
      const { state } = await call<Outcome>(service, operation, order);
      if (state !== 'done') return { order: order.id, state: 'rejected' };
    }
    return { order: order.id, state: 'approved' };
  },

  async recover() {},
});
