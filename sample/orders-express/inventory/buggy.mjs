// An inventory service with one bug, which fixed.mjs fixes.
// zh-cn 含有一个缺陷的库存服务，修复方法见 fixed.mjs。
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

// Bug: a release that arrives before its reservation leaves no record, so the late reservation holds stock forever.
// zh-cn 缺陷：先于预留到达的释放不会留下记录，迟到的预留会永远占用库存（悬挂）。
routes.post('/release', async (request, response) => {
  const { order } = request.body;
  await transaction(async (db) => {
    const sql = "UPDATE reservation SET status = 'released' WHERE order_id = $1 AND status = 'held' RETURNING product";
    const { rows } = await db.query(sql, [order]);
    if (rows[0]) await db.query('UPDATE product SET stock = stock + 1 WHERE id = $1', [rows[0].product]);
  });
  response.sendStatus(204);
});

listen();
