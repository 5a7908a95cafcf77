import type { ServiceTools } from 'distributed-lab';

// Write a saga coordinator. Every order must either complete or be fully compensated, no matter
// which process crashes or when.
//
//   order    Processes one order. Returns { order, state }, where state is 'approved' or
//            'rejected'.
//   recover  Runs after a restart. Finishes every saga that a crash interrupted, including sagas
//            that another process started.
//
// `call(service, operation, order)` returns { state: 'done' }, { state: 'refused', reason } or
// { state: 'compensated' }. It throws if the call fails or times out. In that case the step may
// already have run, or may still run later.
//
//   order-service    open, reject (compensates open), approve
//   stock-service    reserve, unreserve (compensates reserve)
//   account-service  charge, refund (compensates charge)
//
// The services are idempotent: a repeated call changes nothing and returns the same result. If a
// compensation arrives before its step, the service skips that step when it arrives.
// Compensating a step that was refused returns 'refused' again, because there is nothing to undo.
//
// Your database has this table:
//   saga_log (id text PRIMARY KEY, request jsonb NOT NULL, state text NOT NULL)
//zh-cn 写 Saga 的协调者：不管谁、什么时候宕机，一笔订单要么全部做完，要么什么都不留下。
//zh-cn
//zh-cn   order    执行一笔订单。返回 { order, state }，state 是 'approved' 或 'rejected'。
//zh-cn   recover  启动之后会被调用：宕机前没做完的 Saga，不管是哪个进程开始的，都要做完或者撤销。
//zh-cn
//zh-cn `call(服务, 操作, 订单)` 返回 { state: 'done' }、{ state: 'refused', reason } 或
//zh-cn { state: 'compensated' }。调用失败或超时就抛异常：那一步可能已经做了，也可能过后才做。
//zh-cn
//zh-cn   order-service    open、reject（撤销 open）、approve
//zh-cn   stock-service    reserve、unreserve（撤销 reserve）
//zh-cn   account-service  charge、refund（撤销 charge）
//zh-cn
//zh-cn 每个服务都记得自己为一笔订单做过什么。再调用一次，什么也不做，返回的结果不变。要它撤销没做过的，
//zh-cn 它以后也不会再做。对已被拒绝的步骤做补偿，返回的仍是 'refused'，因为没有需要撤销的内容。
//zh-cn
//zh-cn 你的库里有 saga_log (id text PRIMARY KEY, request jsonb NOT NULL, state text NOT NULL)。

// `database.query(statement, values)` resolves to { rows, rowCount }. `pause(ms)` sleeps.
//zh-cn `database.query(语句, 参数)` 返回 { rows, rowCount }；`pause(ms)` 用来等待。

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
