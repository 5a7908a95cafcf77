// The loyalty service of buggy.mjs, with its bugs fixed.
// zh-cn 修复了 buggy.mjs 中各个缺陷的积分服务。
import { setTimeout as delay } from 'node:timers/promises';
import { handlers, listen, logError, pool, publish, routes, transaction } from './setup.mjs';

// Fix: the outbox stores the message in the same transaction as the data.
// zh-cn 修复：本地消息表把消息和数据保存在同一个事务中。
const store = (db, queue, body) => db.query('INSERT INTO outbox (queue, body) VALUES ($1, $2)', [queue, body]);

// A row is deleted only after the broker has confirmed its message, so a failure can only cause a duplicate.
// zh-cn 消息代理确认之后才删除记录，所以故障只会造成重复，不会造成丢失。
async function relay(db) {
  const { rows } = await db.query('SELECT * FROM outbox FOR UPDATE SKIP LOCKED');
  for (const { id, queue, body } of rows) {
    await publish(queue, body, id);
    await db.query('DELETE FROM outbox WHERE id = $1', [id]);
  }
}

// Fix: the inbox stores the message's ID in the same transaction as its effect, so a duplicate changes nothing.
// zh-cn 修复：防重表把消息 ID 和业务写入保存在同一个事务中，重复的消息不会改动任何数据。
function once(id, work) {
  return transaction(async (db) => {
    const { rowCount } = await db.query('INSERT INTO inbox VALUES ($1) ON CONFLICT DO NOTHING', [id]);
    if (rowCount > 0) await work(db);
  });
}

routes.post('/orders', async (request, response) => {
  const { customer, amount } = request.body;
  await transaction(async (db) => {
    await db.query('INSERT INTO orders (customer, amount) VALUES ($1, $2)', [customer, amount]);
    await store(db, 'points', { customer });
  });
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

handlers.gifts = ({ customer }, id) =>
  once(id, (db) => db.query('UPDATE account SET gifts = gifts + 1 WHERE customer = $1', [customer]));

routes.post('/moves', async (request, response) => {
  await transaction(async (db) => {
    const sql = 'UPDATE profile SET city = $1, version = version + 1 WHERE customer = $2 RETURNING *';
    const { rows } = await db.query(sql, [request.body.city, request.body.customer]);
    await store(db, 'profiles', rows[0]);
  });
  response.sendStatus(200);
});

// Fix: the version makes a late message change nothing.
// zh-cn 修复：有了版本号，迟到的消息不会改动任何数据。
handlers.profiles = async ({ customer, city, version }) => {
  const sql = 'UPDATE mailing_list SET city = $1, version = $2 WHERE customer = $3 AND version < $2';
  await pool.query(sql, [city, version, customer]);
};

await listen();
for (;;) {
  await transaction(relay).catch(logError);
  await delay(50);
}
