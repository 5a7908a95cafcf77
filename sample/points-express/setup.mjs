// The connections and helpers that buggy.mjs and fixed.mjs share.
// zh-cn buggy.mjs 和 fixed.mjs 共用的连接和辅助函数。
import { setTimeout as delay } from 'node:timers/promises';
import amqp from 'amqplib';
import express from 'express';
import pg from 'pg';

const { PORT = 3000, DATABASE_URL, RABBITMQ_URL } = process.env;
if (!DATABASE_URL || !RABBITMQ_URL) throw new Error('Set DATABASE_URL and RABBITMQ_URL. See README.md.');

export const logError = (error) => console.error(error.message);
export const pool = new pg.Pool({ connectionString: DATABASE_URL });

// Without these listeners, a broken connection terminates the process.
// zh-cn 如果没有这些监听器，连接中断会导致进程退出。
pool.on('error', logError);
pool.on('connect', (db) => db.on('error', logError));

export async function transaction(work) {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    await work(db);
    await db.query('COMMIT');
  } catch (error) {
    await db.query('ROLLBACK').catch(logError);
    throw error;
  } finally {
    db.release();
  }
}

// The handler of each queue. A message is acknowledged after its handler returns, and requeued if the handler throws.
// zh-cn 各队列的处理函数。处理函数返回后确认消息；如果抛出异常，消息重新入队。
export const handlers = {};
let channel;

async function handle(own, handler, message) {
  try {
    await handler(JSON.parse(message.content), message.properties.messageId);
  } catch (error) {
    logError(error);
    return own.nack(message);
  }
  own.ack(message);
}

// Connects to RabbitMQ, and connects again whenever the connection is lost.
// zh-cn 连接 RabbitMQ，每次连接中断后都重新连接。
async function connect() {
  const connection = await amqp.connect(RABBITMQ_URL, { noDelay: true });
  const reconnect = () => connect().catch(() => delay(1000).then(reconnect));
  connection.on('error', logError);
  const own = (await connection.createConfirmChannel()).on('error', logError);
  for (const [queue, handler] of Object.entries(handlers)) {
    await own.assertQueue(queue);
    await own.consume(queue, (message) => handle(own, handler, message).catch(logError));
  }
  connection.on('close', reconnect);
  channel = own;
}

// Resolves when the broker has confirmed the message.
// zh-cn 消息代理确认收到消息之后才返回。
export function publish(queue, body, messageId) {
  return new Promise((resolve, reject) => {
    const options = { persistent: true, messageId };
    channel.sendToQueue(queue, Buffer.from(JSON.stringify(body)), options, (error) =>
      error ? reject(error) : resolve(),
    );
  });
}

export const routes = express.Router();

routes.get('/health', async (_request, response) => {
  await pool.query('SELECT 1');
  response.sendStatus(200);
});

function sendError(error, _request, response, _next) {
  response.status(500).json({ error: error.message });
}

export async function listen() {
  await connect();
  express().use(express.json(), routes, sendError).listen(PORT, '127.0.0.1');
}
