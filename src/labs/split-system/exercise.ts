import type { ServiceTools } from 'distributed-lab';

// The order report lists every order line, in any order, with its current customer and product details.
// There are up to 120 products. This version assumes one shared schema. Make it work after each split:
//
//   roundOne  report  The orders service owns `orders`, `order_line`, `cart` and `price`.
//   roundTwo  report  `cart` and `price` have moved to their own services.
//
// Query only the tables that the orders service owns. Without faults, a report may make at most 10
// calls to other services. Each operation below takes { ids: [1, 2, …] } through `call`, and returns
// one record per ID in any order, omitting IDs with no record:
//
//   users       customers   { id, name, city }     by customer ID
//   goods       products    { id, title }          by product ID
//   stock       inStock     { id, quantity }       by product ID
//   purchasing  arriving    { id, quantity }       by product ID
//   price       prices      { id, amount }         by product ID
//
// A call fails if the service returns an error or does not respond within 2 s, and you may stop
// waiting after 1 s. In that case, still return the report, with only that service's fields set to
// null. If the service responds but has no record for a product, `inStock` or `arriving` is 0.
//zh-cn 订单报表列出每一条订单行（顺序不限），以及最新的客户和商品信息。现在这份代码是按共用一个 schema 写的。
//zh-cn 商品最多有 120 件。请让它在每轮拆分之后都能工作：
//zh-cn
//zh-cn   roundOne  report  订单服务拥有 `orders`、`order_line`、`cart` 和 `price`。
//zh-cn   roundTwo  report  `cart` 和 `price` 已经移到各自的服务中。
//zh-cn
//zh-cn 只能查询订单服务自己的表。没有故障时，一份报表最多调用其他服务 10 次。下面每个操作都通过 `call` 接受
//zh-cn { ids: [1, 2, …] }，每个 ID 返回一条记录，顺序不定；没有记录的 ID 会被略去：
//zh-cn
//zh-cn   users       customers   { id, name, city }     按客户 ID
//zh-cn   goods       products    { id, title }          按商品 ID
//zh-cn   stock       inStock     { id, quantity }       按商品 ID
//zh-cn   purchasing  arriving    { id, quantity }       按商品 ID
//zh-cn   price       prices      { id, amount }         按商品 ID
//zh-cn
//zh-cn 服务返回错误或 2 s 内没有响应时，调用失败；等待 1 s 之后也可以自行放弃。这时仍然必须返回报表，
//zh-cn 只把该服务的字段设为 null。如果服务有响应但没有某件商品的记录，`inStock` 或 `arriving` 就是 0。
//rules general

// `database` is the orders service's Postgres client, with `query`, `transaction` and `session`.
// `call(process, operation, request)` resolves to the response, and rejects if the call fails.
//zh-cn `database` 是订单服务访问 Postgres 的入口，有 `query`、`transaction`、`session`。
//zh-cn `call(进程, 操作, 请求)` 返回响应，调用失败时抛出异常。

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
