import type { BrokerTools, PartTools, ServiceTools } from 'distributed-lab';

// Every item in Ann's cart must end up reflecting its latest change, even if changes arrive late,
// out of order or more than once.
//
//   shop         send   Sends a change and returns once it is durable. May be called again
//                       with the same change.
//   cartService  write  Applies a change. There are two instances, 'service-1' and 'service-2'.
//                run    Called once per instance when a scene starts. Put background work here.
//
// `call('service-1', 'write', change)` waits for that instance's response. Both instances share one
// Postgres table:
//   entry (key text PRIMARY KEY, version bigint NOT NULL DEFAULT 0, value jsonb,
//          written_at timestamptz)
// An item is not in the cart if it has no row or its value is null.
//
// `broker` is a Redis server that all three processes can reach. If you use streams, start their
// names with 'queue' and read them with a consumer group. Each scene waits until every message in
// those streams has been acknowledged.
//zh-cn 不管变更什么时候到、到几次，最后 Ann 购物车里的每一行都要与最后一次变更一致。
//zh-cn
//zh-cn   shop         send   发出一次变更。确定不会丢了才返回。同一次变更可能再发一遍。
//zh-cn   cartService  write  执行一次变更。有两个进程跑它：'service-1' 和 'service-2'。
//zh-cn                run    场景开始时，在两个进程里各调用一次：需要一直运行的东西放在这里。
//zh-cn
//zh-cn `call('service-1', 'write', change)` 在对方响应之后返回。两个实例共用一个 Postgres，里面有：
//zh-cn   entry (key text PRIMARY KEY, version bigint NOT NULL DEFAULT 0, value jsonb, written_at timestamptz)
//zh-cn 没有这一行，或者 value 是空的，就是不在购物车里。
//zh-cn
//zh-cn `broker` 是三个进程都能访问的 Redis。用 Stream 放变更的话，名字要以 'queue' 开头，并用消费者组来读：
//zh-cn 场景会等到里面的消息全部确认。

// `database` provides `query`, `transaction` and `session`. `broker` is an ioredis connection.
// `broker.duplicate()` opens a second connection for blocking commands. `name` is the process name.
//zh-cn `database` 有 `query`、`transaction`、`session`。`broker` 是一个 ioredis 连接。
//zh-cn `broker.duplicate()` 是第二个连接，给会阻塞的命令用。`name` 是进程的名字。

/** Sets an item's quantity (null removes the item). Each item's versions are 1, 2, 3… */
/**zh-cn 把商品设为这个数量，null 表示删除。每件商品的版本号依次是 1、2、3…… */
interface Change {
  readonly key: string;
  readonly version: number;
  readonly quantity: number | null;
}

export const shop = ({ call }: PartTools & BrokerTools) => {
  let turn = 0;
  return {
    async send(change: Change) {
      turn += 1;
      await call(turn % 2 === 1 ? 'service-1' : 'service-2', 'write', change);
    },
  };
};

export const cartService = ({ database }: ServiceTools & BrokerTools) => ({
  async write({ key, quantity }: Change) {
    if (quantity === null) await database.query('DELETE FROM entry WHERE key = $1', [key]);
    else
      await database.query(
        'INSERT INTO entry (key, value) VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value',
        [key, quantity],
      );
  },

  async run() {},
});
