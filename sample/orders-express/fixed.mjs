// The order service from buggy.mjs, with its three bugs fixed.
// zh-cn 修复了 buggy.mjs 中三个缺陷的订单服务。
import { Conflict, listen, logError, pool, post, routes } from './setup.mjs';

const { INVENTORY_URL, PAYMENTS_URL } = process.env;

// Only a 402 means that the payment was declined. After any other failure, the order stays pending until a retry.
// zh-cn 只有 402 才表示支付被拒。遇到其他失败时，订单保持中间状态，等待重试。
async function charge({ id }) {
  const key = { 'Idempotency-Key': `charge-${id}` };
  const reply = await fetch(`${PAYMENTS_URL}/charges`, post({ order: id }, key));
  if (!reply.ok && reply.status !== 402) throw new Error('The payment is pending.');
  return await move(id, ['paying'], reply.ok ? 'paid' : 'failed');
}

// The key comes from the order, so every retry sends the same key, even from another instance.
// zh-cn 幂等键由订单决定，因此每次重试都使用同一个键，即使重试来自另一个实例。
async function refund({ id }) {
  const key = { 'Idempotency-Key': `refund-${id}` };
  const reply = await fetch(`${PAYMENTS_URL}/refunds`, post({ order: id }, key));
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

// The status 'canceling' serves as an outbox: one write records both the decision and the call that is still due.
// zh-cn canceling 状态起到本地消息表的作用：一次写入同时记下取消的决定和尚未完成的调用。
routes.post('/orders/:id/cancel', async (request, response) => {
  const order = await move(request.params.id, ['reserved', 'failed'], 'canceling');
  response.json(await release(order));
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
