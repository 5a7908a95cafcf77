import type { BrokerTools, PartTools, ServiceTools } from 'distributed-lab';

// In the end each line of Ann's cart is as its last change left it, whenever and however often the changes arrive.
//
//   shop         send   sends a change. It returns once the change cannot be lost. The same change may be sent again.
//   cartService  write  does what a change says. Two processes run it: 'service-1' and 'service-2'.
//                run    is asked for once in each of the two, when a scene begins: for what has to run all the time.
//
// `call('service-1', 'write', change)` returns once the other has answered. Both instances have one Postgres, with
//   entry (key text PRIMARY KEY, version bigint NOT NULL DEFAULT 0, value jsonb, written_at timestamptz)
// A line that has no row, or none with a value, is not in the cart.
//
// `broker` is a Redis that all three reach. Who puts changes into streams lets their names begin with 'queue', and reads them
// with a consumer group: a scene waits until all that is in them is acknowledged.
//zh-cn 不管变更什么时候到、到几次，最后 Ann 购物车里的每一行都要停在最后一次变更的结果上。
//zh-cn
//zh-cn   shop         send   发出一次变更。确定不会丢了才返回。同一次变更可能再发一遍。
//zh-cn   cartService  write  执行一次变更。有两个进程跑它：'service-1' 和 'service-2'。
//zh-cn                run    场景开始时，在两个进程里各调用一次：需要一直运行的东西放在这里。
//zh-cn
//zh-cn `call('service-1', 'write', change)` 在对方应答之后返回。两个实例共用一个 Postgres，里面有：
//zh-cn   entry (key text PRIMARY KEY, version bigint NOT NULL DEFAULT 0, value jsonb, written_at timestamptz)
//zh-cn 没有这一行，或者 value 是空的，就是不在购物车里。
//zh-cn
//zh-cn `broker` 是三个进程都能访问的 Redis。用 Stream 放变更的话，名字要以 'queue' 开头，并用消费者组来读：
//zh-cn 场景会等到里面的消息全部确认。

// `database` has `query`, `transaction`, `session`. `broker` is an ioredis connection.
// `broker.duplicate()` is a second connection, for what blocks. `name` is the name of the process.
//zh-cn `database` 有 `query`、`transaction`、`session`。`broker` 是一个 ioredis 连接。
//zh-cn `broker.duplicate()` 是第二个连接，给会阻塞的命令用。`name` 是进程的名字。

/** So many of it from now on; null: none. `version` counts the changes of a line: 1, 2, 3… */
/**zh-cn 从现在起是这么多；null 表示没有了。`version` 是这一行的第几次变更：1、2、3…… */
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
