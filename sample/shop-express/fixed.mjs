// The shop from buggy.mjs, with its three bugs fixed.
// zh-cn 修复了 buggy.mjs 中三个缺陷的商店服务。
import { acquire, Conflict, listen, release, routes, transaction } from './setup.mjs';

// FOR UPDATE locks the row until COMMIT. The update increments the version because the flash sale checks it.
// zh-cn FOR UPDATE 会锁住该行直到 COMMIT。秒杀接口依赖版本号，所以这里的更新也要递增版本号。
routes.post('/orders', async (request, response) => {
  const { product, customer } = request.body;
  await transaction(async (db) => {
    const { rows } = await db.query('SELECT stock FROM product WHERE id = $1 FOR UPDATE', [product]);
    if (!rows[0]?.stock) throw new Conflict('The product is out of stock.');
    await db.query('UPDATE product SET stock = $1, version = version + 1 WHERE id = $2', [rows[0].stock - 1, product]);
    await db.query('INSERT INTO orders (product, customer) VALUES ($1, $2)', [product, customer]);
  });
  response.sendStatus(201);
});

// The lock is released after COMMIT. If its lease expires first, the version check rejects a stale update.
// zh-cn 锁在 COMMIT 之后才释放。即使租约提前过期，版本号检查也会拒绝基于旧数据的更新。
routes.post('/flash-sale/orders', async (request, response) => {
  const { product, customer } = request.body;
  const lock = await acquire(`lock:product:${product}`);
  try {
    await transaction(async (db) => {
      const { rows } = await db.query('SELECT stock, version FROM product WHERE id = $1', [product]);
      if (!rows[0]?.stock) throw new Conflict('The product is out of stock.');
      const { rowCount } = await db.query(
        'UPDATE product SET stock = $1, version = version + 1 WHERE id = $2 AND version = $3',
        [rows[0].stock - 1, product, rows[0].version],
      );
      if (rowCount === 0) throw new Conflict('Another order changed the stock.');
      await db.query('INSERT INTO orders (product, customer) VALUES ($1, $2)', [product, customer]);
    });
  } finally {
    await release(lock);
  }
  response.sendStatus(201);
});

// There is no row to lock yet, so an advisory lock serializes each customer's requests until COMMIT.
// zh-cn 此时还没有可以锁定的行，因此用咨询锁让同一顾客的请求串行执行，锁在 COMMIT 时释放。
routes.post('/coupons', async (request, response) => {
  const { customer } = request.body;
  await transaction(async (db) => {
    await db.query('SELECT pg_advisory_xact_lock(hashtext($1))', [`coupon:${customer}`]);
    const { rowCount } = await db.query('SELECT id FROM coupon WHERE customer = $1', [customer]);
    if (rowCount > 0) throw new Conflict('The customer already has a coupon.');
    await db.query('INSERT INTO coupon (customer) VALUES ($1)', [customer]);
  });
  response.sendStatus(201);
});

listen();
