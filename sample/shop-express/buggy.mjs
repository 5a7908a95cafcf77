// A shop with three concurrency bugs. fixed.mjs fixes them.
// zh-cn 含有三个并发缺陷的商店服务，修复方法见 fixed.mjs。
import { acquire, Conflict, listen, release, routes, transaction } from './setup.mjs';

// Bug: two transactions can read the same stock, and then one update overwrites the other.
// zh-cn 缺陷：两个事务可能读到相同的库存，随后一次更新会覆盖另一次。
routes.post('/orders', async (request, response) => {
  const { product, customer } = request.body;
  await transaction(async (db) => {
    const { rows } = await db.query('SELECT stock FROM product WHERE id = $1', [product]);
    if (!rows[0]?.stock) throw new Conflict('The product is out of stock.');
    await db.query('UPDATE product SET stock = $1 WHERE id = $2', [rows[0].stock - 1, product]);
    await db.query('INSERT INTO orders (product, customer) VALUES ($1, $2)', [product, customer]);
  });
  response.sendStatus(201);
});

// Bug: the lock is released before COMMIT, so the next holder can read the old stock.
// zh-cn 缺陷：锁在 COMMIT 之前就已释放，下一个持有者可能读到旧库存。
routes.post('/flash-sale/orders', async (request, response) => {
  const { product, customer } = request.body;
  await transaction(async (db) => {
    const lock = await acquire(`lock:product:${product}`);
    try {
      const { rows } = await db.query('SELECT stock FROM product WHERE id = $1', [product]);
      if (!rows[0]?.stock) throw new Conflict('The product is out of stock.');
      await db.query('UPDATE product SET stock = $1 WHERE id = $2', [rows[0].stock - 1, product]);
      await db.query('INSERT INTO orders (product, customer) VALUES ($1, $2)', [product, customer]);
    } finally {
      await release(lock);
    }
  });
  response.sendStatus(201);
});

// Bug: two transactions can both find no coupon, and then both insert one.
// zh-cn 缺陷：两个事务可能都查不到优惠券，于是各插入一张。
routes.post('/coupons', async (request, response) => {
  const { customer } = request.body;
  await transaction(async (db) => {
    const { rowCount } = await db.query('SELECT id FROM coupon WHERE customer = $1', [customer]);
    if (rowCount > 0) throw new Conflict('The customer already has a coupon.');
    await db.query('INSERT INTO coupon (customer) VALUES ($1)', [customer]);
  });
  response.sendStatus(201);
});

listen();
