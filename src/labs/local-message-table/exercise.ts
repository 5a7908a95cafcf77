import type { BrokerTools, ServiceTools } from 'distributed-lab';

// A message must be sent if and only if its order commits. Each message must take effect exactly
// once and in its key's order, no matter how many times it is delivered.
//
//   order  Writes the order and notifies the stock service.
//   run    Consumes the stream until the process exits. Park (dead-letter) a message after five
//          failures. A parked message must block later messages with the same key, but no others.
//
// Each service has its own Postgres database, and the broker is Redis. The lab provides a relay
// that publishes each committed `outbox` row to the `messages` stream, with the fields key, number
// and payload. The key is the customer. The relay publishes each key's messages in order, but may
// publish duplicates after a crash, up to 12 hours later.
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
//zh-cn 订单和它的消息要么都在，要么都不在；每条消息不管来几次，效果都只有一次，同一个 key 按顺序生效。
//zh-cn
//zh-cn   order  写订单，并且通知库存服务。
//zh-cn   run    只要进程还在，就不停地从队列里取消息。失败五次的转死信：同一个 key 后面的消息等着它，
//zh-cn          别的 key 照常处理。
//zh-cn
//zh-cn 每个服务都有自己的 Postgres；broker 是一台 Redis。
//zh-cn 实验自带的 relay 把 `outbox` 里每一条已提交的行发到 `messages` 这个 Stream，字段是 key、number、payload，
//zh-cn 同一个 key 按顺序发；它宕机之后可能会重发几条，最晚在 12 小时后。key 就是客户。
//zh-cn
//zh-cn   orders     orders (id, customer, item, quantity, amount, status)
//zh-cn              outbox (id, key, number, payload, sent_at)：`id` 由 Postgres 填，`sent_at` 由 relay 填
//zh-cn              outbox_number(key)：一个函数，给同一个 key 的消息编号，从 1 开始
//zh-cn   inventory  withdrawal (id, order_id, item, quantity)：出库记录，也就是消息的效果
//zh-cn              inbox (key text, number bigint, PRIMARY KEY (key, number))：防重表
//zh-cn              inbox_trouble (key, number, payload, tries, error, parked boolean, PRIMARY KEY (key, number))

// `database` is the service's own Postgres database, with `query`, `transaction` and `session`.
// `broker` is an ioredis connection.
//zh-cn `database` 是这个服务自己的 Postgres，有 `query`、`transaction`、`session`。`broker` 是一个 ioredis 连接。

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

type Entries = readonly (readonly [id: string, fields: readonly string[]])[];

export const orderService = ({ database, broker }: ServiceTools & BrokerTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    await database.transaction(async ({ query }) => {
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
    });
    await broker.xadd('messages', '*', 'key', customer, 'payload', JSON.stringify(order));
    return { id };
  },
});

export const stockService = ({ database, broker, pause }: ServiceTools & BrokerTools) => {
  async function handle({ id, item, quantity }: Order): Promise<void> {
    await database.transaction(async ({ query }) => {
      await query('INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)', [id, item, quantity]);
    });
  }

  return {
    async run() {
      await broker.xgroup('CREATE', 'messages', 'stock', '0', 'MKSTREAM').catch(() => {});
      // Read this consumer's pending (unacknowledged) messages first, then new messages.
      //zh-cn 先读以前投递给这个消费者、还没确认的，再读新的。
      let from = '0';
      for (;;) {
        const asked = ['COUNT', 10, 'BLOCK', 1000, 'STREAMS', 'messages', from] as const;
        const answer = (await broker.xreadgroup('GROUP', 'stock', 'stock', ...asked)) as [string, Entries][] | null;
        const entries = answer?.[0]?.[1] ?? [];
        if (entries.length === 0) from = '>';
        for (const [id, fields] of entries) {
          const order: Order = JSON.parse(fields[fields.indexOf('payload') + 1] ?? '');
          while (
            !(await handle(order).then(
              () => true,
              () => false,
            ))
          )
            await pause(50);
          await broker.xack('messages', 'stock', id);
        }
      }
    },
  };
};
