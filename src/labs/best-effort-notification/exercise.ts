import type { ServiceTools } from 'distributed-lab';

// Each order must end up in the same state as its payment, and each paid order must ship exactly
// one book. A notification can arrive more than once, and up to 12 hours late.
//
//   accountService  pay, refund  Update the payment and notify the order service.
//                   run          Sends pending notifications until the process exits. Retry an
//                                unacknowledged notification after 50, 100, 200 and 400 ms, then
//                                give up. (A real payment platform retries for about a day.)
//                   payment      Returns a payment's current state to the order service.
//   orderService    notify       Handles a notification. A 'paid' notification ships a book.
//                   reconcile    Called after a long outage. Queries for missed updates.
//
// `call(process, operation, request)` returns when the other service acknowledges the request. It
// throws on an error response or on no response, but the request may still have been processed.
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
//zh-cn 最后，订单服务要知道每笔付款是什么状态，而且每笔付了款的订单恰好发一本书。通知可能重复，最多晚到 12 小时。
//zh-cn
//zh-cn   accountService  pay、refund  改变付款的状态，并通知订单服务。
//zh-cn                   run          只要进程还在，就不停地发送待发的通知。没有确认的，隔 50、100、200、400 ms
//zh-cn                                各重发一次，然后放弃。（真实的支付平台会重试一天左右。）
//zh-cn                   payment      供订单服务查询：一笔付款现在是什么状态。
//zh-cn   orderService    notify       处理一条通知。通知说 'paid'，就发一本书。
//zh-cn                   reconcile    长时间失联之后会被调用：把没收到的通知查回来。
//zh-cn
//zh-cn `call(进程, 操作, 请求)` 在对方确认之后返回。对方返回了错误，或者没有响应，就抛异常；
//zh-cn 即使这样，对方也可能已经做完了。
//zh-cn
//zh-cn 每个服务都有自己的 Postgres：
//zh-cn
//zh-cn   accounts  payment (order_id, customer, amount, state, version)：改了 state，钱会自动划转
//zh-cn             notification (key text, version bigint, body jsonb, state text DEFAULT 'pending', tries int DEFAULT 0,
//zh-cn                           next_try timestamptz DEFAULT now(), problem text, PRIMARY KEY (key, version))：
//zh-cn                           state 是 'pending'、'acknowledged' 或 'given up'
//zh-cn   orders    orders (id, customer, item, quantity, amount, status)：'placed'、'paid' 或 'refunded'
//zh-cn             shipment (id, order_id)：`id` 由 Postgres 填
//zh-cn             received (key text PRIMARY KEY, version bigint NOT NULL)

// `database` is the service's own Postgres database, with `query`, `transaction` and `session`.
// `pause(ms)` waits for the given number of milliseconds.
//zh-cn `database` 是这个服务自己的 Postgres，有 `query`、`transaction`、`session`。`pause(ms)` 用来等待。

interface Payment {
  readonly order: string;
  readonly customer: string;
  readonly amount: number;
}

/** The state of the payment for order `key`. `version` increases with each state change. */
/**zh-cn 订单 `key` 的付款现在是什么状态；`version` 每变一次加一。 */
interface Notice {
  readonly key: string;
  readonly version: number;
  readonly body: 'paid' | 'refunded';
}

export const accountService = ({ database, call }: ServiceTools) => {
  async function sendNotification(notice: Notice): Promise<void> {
    await call('order-service', 'notify', notice).catch(() => {});
  }

  return {
    async pay({ order, customer, amount }: Payment) {
      await database.query("INSERT INTO payment VALUES ($1, $2, $3, 'paid', 1)", [order, customer, amount]);
      await sendNotification({ key: order, version: 1, body: 'paid' });
      return { order, state: 'paid' };
    },

    async refund({ order }: { order: string }) {
      const { rows } = await database.query<{ version: number }>(
        "UPDATE payment SET state = 'refunded', version = version + 1 WHERE order_id = $1 RETURNING version",
        [order],
      );
      await sendNotification({ key: order, version: rows[0]?.version ?? 0, body: 'refunded' });
      return { order, state: 'refunded' };
    },

    async run() {},

    async payment({ order }: { order: string }) {
      const { rows } = await database.query<Notice>(
        'SELECT order_id AS key, version, state AS body FROM payment WHERE order_id = $1',
        [order],
      );
      return rows[0] ?? null;
    },
  };
};

export const orderService = ({ database }: ServiceTools) => ({
  async notify({ key, body }: Notice) {
    await database.transaction(async ({ query }) => {
      await query('UPDATE orders SET status = $2 WHERE id = $1', [key, body]);
      if (body === 'paid') await query('INSERT INTO shipment (order_id) VALUES ($1)', [key]);
    });
  },

  async reconcile() {},
});
