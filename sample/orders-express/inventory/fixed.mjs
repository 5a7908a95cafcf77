// The inventory service from buggy.mjs, with its bug fixed.
// zh-cn 修复了 buggy.mjs 中缺陷的库存服务。
import { Conflict, listen, routes, transaction } from '../setup.mjs';

// The order ID is the reservation's primary key, so a repeated call reserves nothing more.
// zh-cn 预留记录以订单 ID 为主键，所以重复调用不会多预留库存。
routes.post('/reserve', async (request, response) => {
  const { order, product } = request.body;
  await transaction(async (db) => {
    const sql = "INSERT INTO reservation VALUES ($1, $2, 'held') ON CONFLICT DO NOTHING";
    const inserted = await db.query(sql, [order, product]);
    if (inserted.rowCount === 0) {
      const { rows } = await db.query('SELECT status FROM reservation WHERE order_id = $1', [order]);
      if (rows[0].status === 'released') throw new Conflict('The reservation has been released.');
      return;
    }
    const { rowCount } = await db.query('UPDATE product SET stock = stock - 1 WHERE id = $1 AND stock > 0', [product]);
    if (rowCount === 0) throw new Conflict('The product is out of stock.');
  });
  response.sendStatus(204);
});

// A release that arrives first inserts the row itself. That row is a barrier, which rejects the late reservation.
// zh-cn 先到达的释放会自己插入记录（空补偿）。这条记录就是屏障，迟到的预留会因此被拒绝（防悬挂）。
routes.post('/release', async (request, response) => {
  const { order } = request.body;
  await transaction(async (db) => {
    await db.query("INSERT INTO reservation VALUES ($1, NULL, 'released') ON CONFLICT DO NOTHING", [order]);
    const sql = "UPDATE reservation SET status = 'released' WHERE order_id = $1 AND status = 'held' RETURNING product";
    const { rows } = await db.query(sql, [order]);
    if (rows[0]) await db.query('UPDATE product SET stock = stock + 1 WHERE id = $1', [rows[0].product]);
  });
  response.sendStatus(204);
});

listen();
