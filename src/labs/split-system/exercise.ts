import type { ServiceTools } from 'distributed-lab';

// The order report lists every order line with its customer and product details. This version was
// written for a single shared schema. Make it work after each split:
//
//   roundOne    report   The orders service owns `orders`, `order_line`, `cart` and `price`.
//   roundTwo    report   `cart` and `price` have moved to their own services.
//
// `call(process, operation, request)` calls another service. Each operation below takes
// { ids: [1, 2, …] } and returns the matching records in any order, omitting IDs with no record:
//
//   users       customers   { id, name, city }     by customer ID
//   goods       products    { id, title }          by product ID
//   stock       inStock     { id, quantity }       by product ID
//   purchasing  arriving    { id, quantity }       by product ID
//   price       prices      { id, amount }         by product ID
//
// A call throws if the service returns an error or does not respond within 2 s. In that case, still
// return the report, with that service's fields set to null. If the service responds but has no
// record for a product, `inStock` or `arriving` is 0.
//zh-cn 订单报表：所有订单的每一行，加上其他服务提供的客户和商品信息。现在这份是按一个 schema 写的。
//zh-cn
//zh-cn   roundOne    report   第一轮拆分之后：订单服务有 `orders`、`order_line`、`cart` 和 `price`。
//zh-cn   roundTwo    report   第二轮之后：`cart` 和 `price` 也独立出去了。
//zh-cn
//zh-cn `call(进程, 操作, 请求)` 调用别的服务。下面每个操作都接受 { ids: [1, 2, …] }，返回查到的记录，
//zh-cn 顺序不定；查不到的会略去：
//zh-cn
//zh-cn   users       customers   { id, name, city }     客户的 id
//zh-cn   goods       products    { id, title }          商品的 id，下面也是
//zh-cn   stock       inStock     { id, quantity }
//zh-cn   purchasing  arriving    { id, quantity }
//zh-cn   price       prices      { id, amount }
//zh-cn
//zh-cn 对方返回错误，或者 2 秒内没有响应，call 就抛异常。这时仍然要返回报表：
//zh-cn 该服务的字段填 null。`inStock` 和 `arriving` 在对方确实没有的时候是 0。

// `database` is the orders service's Postgres client, with `query`, `transaction` and `session`.
//zh-cn `database` 是订单服务访问 Postgres 的入口，有 `query`、`transaction`、`session`。

/** An order line. */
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
