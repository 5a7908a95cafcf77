import type { RedisTools, ServiceTools } from 'distributed-lab';

// Cache prices from Postgres in Redis. Several instances run this code, and calls can overlap.
// Every requested product exists.
//
//   get     Receives { product }. Returns { price }, which must be a committed price of that product.
//   update  Receives { product, price }. If it returns, the new price must be committed.
//   relay   Completes all pending invalidations, or fails. The lab calls it from time to time.
//
// An update is settled once it has committed and ended, even in a crash, and a later `relay` call has
// returned without overlapping another. A `get` that starts after that must not return an older price.
//
// After a `get` loads a price, all instances must serve it without a query for at least 60 s. This rule
// is suspended until 60 s after a fault has ended or an update has settled. While one instance loads
// a missing price, the others must wait at least 1 s for it before they query Postgres themselves,
// unless a fault or an invalidation interrupts a load.
//
// The lab shows keys that start with `price:` or `rebuild:`. Your database has these tables:
//
//   product (id text PRIMARY KEY, price int, version int)
//     Using `version` is optional.
//   outbox (id serial PRIMARY KEY, product text)
//     An importer without access to Redis also updates prices. In the same transaction, it
//     increments `version` and inserts a row here.
//zh-cn 把 Postgres 里的价格缓存到 Redis。多个实例运行这份代码，调用可能并发。请求中的商品一定存在。
//zh-cn
//zh-cn   get     参数是 { product }。返回 { price }，它必须是该商品提交过的价格。
//zh-cn   update  参数是 { product, price }。正常返回时，新价格必须已经提交。
//zh-cn   relay   完成所有待处理的缓存失效，做不到就报错。实验会不时调用它。
//zh-cn
//zh-cn 一次更新已提交并结束（包括宕机），且之后有一次不与其他 `relay` 重叠的 `relay` 调用正常返回，
//zh-cn 这次更新就算处理完毕。此后开始的 `get` 不能返回更旧的价格。
//zh-cn
//zh-cn `get` 加载价格后，所有实例至少在 60 s 内都不能为它再查数据库。故障结束或更新处理完毕 60 s 之后，
//zh-cn 这条规则才重新适用。一个实例正在加载缺失的价格时，其他实例至少等待 1 s，才能自己查询 Postgres，
//zh-cn 除非有加载被故障或缓存失效打断。
//zh-cn
//zh-cn 实验会显示以 `price:` 或 `rebuild:` 开头的 key。你的数据库中有这些表：
//zh-cn
//zh-cn   product (id text PRIMARY KEY, price int, version int)
//zh-cn     `version` 可以不用。
//zh-cn   outbox (id serial PRIMARY KEY, product text)
//zh-cn     一个无法访问 Redis 的导入程序也会更新价格。它在同一个事务里递增 `version`，并向这张表插入一行。
//rules general

// `database` is the shop's Postgres database, with `query`, `transaction` and `session`. `redis` is
// an ioredis connection. The `pause(ms)` tool sleeps.
//zh-cn `database` 是商店的 Postgres，提供 `query`、`transaction` 和 `session`。`redis` 是一个 ioredis 连接。
//zh-cn `pause(ms)` 工具用于休眠。

export const shop = ({ database, redis }: ServiceTools & RedisTools) => ({
  async get({ product }: { product: string }): Promise<{ price: number }> {
    const key = `price:${product}`;
    const cached = await redis.get(key);
    if (cached !== null) return { price: Number(cached) };
    const { rows } = await database.query('SELECT price FROM product WHERE id = $1', [product]);
    const price = Number(rows[0]?.price);
    await redis.set(key, price, 'EX', 300);
    return { price };
  },

  async update({ product, price }: { product: string; price: number }): Promise<void> {
    await redis.del(`price:${product}`);
    await database.query('UPDATE product SET price = $2 WHERE id = $1', [product, price]);
  },

  async relay(): Promise<void> {
    // Complete any pending invalidations here.
    //zh-cn 在这里完成尚未处理的缓存失效。
  },
});
