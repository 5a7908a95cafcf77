import type { RedisTools, ServiceTools } from 'distributed-lab';

// Sell products so that the stock always equals the initial stock minus the quantity ordered, and
// never falls below zero. Two instances run this code, and either can pause or crash at any point.
//
//   buy  Receives { order, customer, product, quantity }. Reduces the stock and stores the order, or
//        does neither. Returns { status }, where `status` is:
//        'sold'      The order is committed.
//        'sold-out'  The stock is less than the quantity. A conflict does not mean sold out.
//
// After a conflict or a long wait for a lock, you may retry or fail with an error. If a statement fails,
// release your locks within 1 s and let the error propagate. After an error, the customer retries only
// if the order was not stored, so you do not have to detect duplicates.
//
// You do not have to use Redis, which can lose its data. The lab shows keys that start with `lock:`.
// Your database has these tables:
//
//   product (id text PRIMARY KEY, stock int, version int)
//     Using `version` is optional.
//   orders (id text PRIMARY KEY, customer, product, quantity)
//     A CHECK constraint rejects an empty `customer`.
//zh-cn 实现下单：库存必须始终等于初始库存减去已下单的数量，且不能为负。
//zh-cn 两个实例运行这份代码，任何一个都可能随时暂停或宕机。
//zh-cn
//zh-cn   buy  参数是 { order, customer, product, quantity }。扣减库存并保存订单，要么都做，要么都不做。
//zh-cn        返回 { status }，其中 `status` 是：
//zh-cn        'sold'      订单已提交。
//zh-cn        'sold-out'  库存少于购买数量。并发冲突不等于售罄。
//zh-cn
//zh-cn 发生冲突或等锁太久时，可以重试，也可以报错。语句失败时，必须在 1 s 内释放锁，并把错误传给调用方。
//zh-cn 出错后，顾客只在订单没有保存时才重试，所以不需要去重。
//zh-cn
//zh-cn Redis 可以不用，它可能丢失数据。实验会显示以 `lock:` 开头的 key。你的数据库中有这些表：
//zh-cn
//zh-cn   product (id text PRIMARY KEY, stock int, version int)
//zh-cn     `version` 可以不用。
//zh-cn   orders (id text PRIMARY KEY, customer, product, quantity)
//zh-cn     CHECK 约束会拒绝空的 `customer`。
//rules general

// `database` is the shop's Postgres database, with `query`, `transaction` and `session`. `redis` is
// an ioredis connection.
//zh-cn `database` 是商店的 Postgres，提供 `query`、`transaction` 和 `session`。`redis` 是一个 ioredis 连接。

interface Purchase {
  readonly order: string;
  readonly customer: string;
  readonly product: string;
  readonly quantity: number;
}

interface Receipt {
  readonly status: 'sold' | 'sold-out';
}

export const shop = ({ database }: ServiceTools & RedisTools) => ({
  async buy({ order, customer, product, quantity }: Purchase): Promise<Receipt> {
    return database.transaction(async ({ query }) => {
      const { rows } = await query<{ stock: number }>('SELECT stock FROM product WHERE id = $1', [product]);
      const stock = rows[0]?.stock ?? 0;
      if (stock < quantity) return { status: 'sold-out' };
      await query('UPDATE product SET stock = $2 WHERE id = $1', [product, stock - quantity]);
      await query('INSERT INTO orders VALUES ($1, $2, $3, $4)', [order, customer, product, quantity]);
      return { status: 'sold' };
    });
  },
});
