import type { ServiceTools } from 'distributed-lab';

// The report of the orders: all lines of all orders, with what others know of each line's customer and product. As it
// stands here it was written for one schema.
//
//   roundOne    report   after the first split: the orders own `orders`, `order_line`, `cart` and `price`.
//   roundTwo    report   after the second: `cart` and `price` have owners of their own.
//
// `call(process, operation, request)` asks another owner. Each of these takes { ids: [1, 2, …] } and returns a list
// of what it knows, in no order; what it does not know is left out:
//
//   users       customers   { id, name, city }     ids of customers
//   goods       products    { id, title }          ids of products, here and below
//   stock       inStock     { id, quantity }
//   purchasing  arriving    { id, quantity }
//   price       prices      { id, amount }
//
// A call throws when the other answers with an error, or not within 2 s. An owner that does not answer is no reason for
// no report: the fields that only it knows are null then. `inStock` and `arriving` are 0 where the owner knows of none.
//zh-cn 订单报表：所有订单的每一行，加上别的服务知道的客户和商品信息。现在这份是按一个 schema 写的。
//zh-cn
//zh-cn   roundOne    report   第一轮拆分之后：订单服务有 `orders`、`order_line`、`cart` 和 `price`。
//zh-cn   roundTwo    report   第二轮之后：`cart` 和 `price` 也独立出去了。
//zh-cn
//zh-cn `call(进程, 操作, 请求)` 调用别的服务。下面每个操作都接受 { ids: [1, 2, …] }，返回它知道的那些，
//zh-cn 顺序不定；不知道的会略去：
//zh-cn
//zh-cn   users       customers   { id, name, city }     客户的 id
//zh-cn   goods       products    { id, title }          商品的 id，下面也是
//zh-cn   stock       inStock     { id, quantity }
//zh-cn   purchasing  arriving    { id, quantity }
//zh-cn   price       prices      { id, amount }
//zh-cn
//zh-cn 对方返回错误，或者 2 秒内没有应答，call 就抛异常。有个服务不应答，不能成为不出报表的理由：
//zh-cn 只有它知道的字段填 null。`inStock` 和 `arriving` 在对方确实没有的时候是 0。

// `database` is the orders' way into Postgres: `query`, `transaction`, `session`.
//zh-cn `database` 是订单服务访问 Postgres 的入口，有 `query`、`transaction`、`session`。

/** A line of an order. */
/**zh-cn 订单里的一行。 */
interface Line {
  readonly order: number;
  readonly customer: string | null;
  readonly city: string | null;
  readonly title: string | null;
  readonly quantity: number;
  readonly price: number | null;
  readonly inStock: number | null;
  readonly arriving: number | null;
}

const everything = `
SELECT o.id AS "order", c.name AS customer, c.city, p.title, l.quantity, price.amount AS price,
  coalesce(s.quantity, 0) AS "inStock",
  coalesce((SELECT sum(quantity) FROM purchase WHERE product_id = l.product_id), 0)::int AS arriving
FROM orders o
JOIN order_line l ON l.order_id = o.id
JOIN customer c ON c.id = o.customer_id
JOIN product p ON p.id = l.product_id
JOIN price ON price.product_id = l.product_id
LEFT JOIN stock s ON s.product_id = l.product_id
ORDER BY o.id, p.title`;

export const roundOne = ({ database }: ServiceTools) => ({
  async report(): Promise<Line[]> {
    return (await database.query<Line>(everything)).rows;
  },
});

export const roundTwo = ({ database }: ServiceTools) => ({
  async report(): Promise<Line[]> {
    return (await database.query<Line>(everything)).rows;
  },
});
