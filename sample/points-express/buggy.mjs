// A loyalty service with three bugs in its messaging. fixed.mjs fixes them.
// zh-cn 含有三个消息缺陷的积分服务，修复方法见 fixed.mjs。
import { handlers, listen, pool, publish, routes, transaction } from './setup.mjs';

// Bug: if the process or the connection fails after the commit, the message is never published.
// zh-cn 缺陷：如果提交之后进程或连接出故障，消息就永远不会发布。
routes.post('/orders', async (request, response) => {
  const { customer, amount } = request.body;
  await transaction((db) => db.query('INSERT INTO orders (customer, amount) VALUES ($1, $2)', [customer, amount]));
  await publish('points', { customer });
  response.sendStatus(201);
});

handlers.points = async ({ customer }) => {
  const spent = 'SELECT sum(amount) FROM orders WHERE customer = $1';
  await pool.query(`UPDATE account SET points = (${spent}) WHERE customer = $1`, [customer]);
};

routes.post('/gifts/:id', async (request, response) => {
  await publish('gifts', request.body, request.params.id);
  response.sendStatus(202);
});

// Bug: a message can arrive twice, and each copy adds a gift.
// zh-cn 缺陷：消息可能到达两次，每份副本都会增加一份礼品。
handlers.gifts = async ({ customer }) => {
  await pool.query('UPDATE account SET gifts = gifts + 1 WHERE customer = $1', [customer]);
};

routes.post('/moves', async (request, response) => {
  const sql = 'UPDATE profile SET city = $1, version = version + 1 WHERE customer = $2 RETURNING *';
  const { rows } = await pool.query(sql, [request.body.city, request.body.customer]);
  await publish('profiles', rows[0]);
  response.sendStatus(200);
});

// Bug: an older message can arrive last, and overwrite the newer city.
// zh-cn 缺陷：较旧的消息可能最后到达，覆盖较新的城市。
handlers.profiles = async ({ customer, city }) => {
  await pool.query('UPDATE mailing_list SET city = $1 WHERE customer = $2', [city, customer]);
};

await listen();
