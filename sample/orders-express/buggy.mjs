// An order service with three bugs, which fixed.mjs fixes. A fourth bug is in inventory/buggy.mjs.
// zh-cn 含有三个缺陷的订单服务，修复方法见 fixed.mjs。第四个缺陷在 inventory/buggy.mjs 中。
import { Conflict, listen, logError, pool, post, routes } from './setup.mjs';

const { INVENTORY_URL, PAYMENTS_URL } = process.env;

// Bug: a timeout or a lost reply counts as a declined payment, although the customer may have been charged.
// zh-cn 缺陷：把超时或响应丢失当作支付被拒，但顾客可能已被扣款。
async function charge({ id }) {
  const key = { 'Idempotency-Key': `charge-${id}` };
  const reply = await fetch(`${PAYMENTS_URL}/charges`, post({ order: id }, key)).catch(logError);
  return await move(id, ['paying'], reply?.ok ? 'paid' : 'failed');
}

// Bug: the call has no idempotency key, so the provider treats a retry as another refund.
// zh-cn 缺陷：调用没有携带幂等键，支付方会把重试当作另一笔退款。
async function refund({ id }) {
  const reply = await fetch(`${PAYMENTS_URL}/refunds`, post({ order: id }));
  if (!reply.ok) throw new Error('The refund is pending.');
  return await move(id, ['refunding'], 'refunded');
}

// A call that fails may still reserve the stock, so every failure is compensated.
// zh-cn 失败的调用仍可能预留了库存，所以任何失败都要补偿。
async function reserve({ id, product }) {
  const reply = await fetch(`${INVENTORY_URL}/reserve`, post({ order: id, product })).catch(logError);
  if (reply?.ok) return await move(id, ['reserving'], 'reserved');
  return await release(await move(id, ['reserving'], 'canceling'));
}

async function release({ id }) {
  const reply = await fetch(`${INVENTORY_URL}/release`, post({ order: id }));
  if (!reply.ok) throw new Error('The release is pending.');
  return await move(id, ['canceling'], 'canceled');
}

// Changes an order's status in one atomic statement. Repeating a change is allowed, so that a request can be retried.
// zh-cn 用一条原子语句修改订单状态。允许重复同一次修改，以便请求重试。
async function move(id, from, to) {
  const sql = 'UPDATE orders SET status = $1 WHERE id = $2 AND status = ANY($3) RETURNING *';
  const { rows } = await pool.query(sql, [to, id, [...from, to]]);
  if (!rows[0]) throw new Conflict(`The order is not ${from.join(' or ')}.`);
  return rows[0];
}

routes.post('/orders', async (request, response) => {
  const sql = "INSERT INTO orders (product, status) VALUES ($1, 'reserving') RETURNING *";
  const { rows } = await pool.query(sql, [request.body.product]);
  const order = await reserve(rows[0]);
  response.status(order.status === 'reserved' ? 201 : 409).json(order);
});

routes.post('/orders/:id/pay', async (request, response) => {
  const order = await charge(await move(request.params.id, ['reserved'], 'paying'));
  response.status(order.status === 'paid' ? 200 : 402).json(order);
});

routes.post('/orders/:id/refund', async (request, response) => {
  const order = await move(request.params.id, ['paid'], 'refunding');
  response.json(await refund(order));
});

// Bug: a dual write. If the order is updated and the call is not made, nothing records that the stock is still held.
// zh-cn 缺陷：双写。如果订单已更新而调用没有完成，就没有任何记录表明库存尚未释放。
routes.post('/orders/:id/cancel', async (request, response) => {
  const order = await move(request.params.id, ['reserved', 'failed'], 'canceled');
  const reply = await fetch(`${INVENTORY_URL}/release`, post({ order: order.id }));
  response.status(reply.ok ? 200 : 502).json(order);
});

// A scheduler calls this route to finish the orders that a failure left pending.
// zh-cn 由定时任务调用，用于完成因故障而停在中间状态的订单。
routes.post('/recover', async (_request, response) => {
  const steps = { reserving: reserve, paying: charge, refunding: refund, canceling: release };
  const { rows } = await pool.query('SELECT * FROM orders WHERE status = ANY($1)', [Object.keys(steps)]);
  for (const order of rows) await steps[order.status](order).catch(logError);
  response.sendStatus(204);
});

listen();
