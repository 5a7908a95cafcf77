// Two worker processes sell the same product. A Redis lock keeps them from overwriting each other's stock update.
// Run "Distributed Lab: Start Sandbox", then in the sandbox terminal:
//   cd shop
//   npm install
//   node shop.mjs --unlock-early    (omit the flag for a correct run)
// zh-cn 两个工作进程销售同一件商品，用 Redis 锁防止库存更新互相覆盖。
// zh-cn 运行“Distributed Lab: 启动沙箱”，然后在沙箱终端中运行：
// zh-cn   cd shop
// zh-cn   npm install
// zh-cn   node shop.mjs --unlock-early    （去掉该参数即为正确写法）
import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import Redis from 'ioredis';
import pg from 'pg';

const { values: options } = parseArgs({
  options: {
    'unlock-early': { type: 'boolean', default: false },
    orders: { type: 'string', default: '4' },
    'step-ms': { type: 'string', default: '1500' },
    worker: { type: 'string' },
  },
});
// The Inspector names a client after its process title.
// zh-cn 检查器用进程标题作为客户端名称。
if (options.worker) process.title = `shop.mjs-${options.worker}`;
const orders = Number(options.orders);
const stepMs = Number(options['step-ms']);
const lockKey = 'lock:stock:book';
const deleteIfOwner = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
const messages = {
  stock: 'stock', // zh-cn '库存'
  expected: 'expected', // zh-cn '预期'
  noSandbox: 'Run "Distributed Lab: Start Sandbox", then start this program in the sandbox terminal.', // zh-cn '请先运行“Distributed Lab: 启动沙箱”，再在沙箱终端中运行本程序。'
};

function tryLock(redis, token) {
  return redis.set(
    lockKey,
    token,
    'PX',
    // The lease, in milliseconds.
    // zh-cn 租约时长，单位为毫秒。
    30_000,
    'NX',
  );
}

async function lock(redis) {
  const token = randomUUID();
  while (!(await tryLock(redis, token))) await sleep(100);
  return token;
}

async function sellOne(redis, db) {
  const token = await lock(redis);
  await db.query('BEGIN');
  const { rows } = await db.query("SELECT quantity FROM sample_stock WHERE product = 'book'");
  const left = rows[0].quantity - 1;
  await sleep(stepMs);
  await db.query("UPDATE sample_stock SET quantity = $1 WHERE product = 'book'", [left]);

  // The bug: the other worker gets the lock and reads the old quantity.
  // zh-cn 错误写法：另一个进程拿到锁后，读到的仍是旧库存。
  if (options['unlock-early']) await redis.eval(deleteIfOwner, 1, lockKey, token);

  await sleep(stepMs);
  await db.query('COMMIT');
  if (!options['unlock-early']) await redis.eval(deleteIfOwner, 1, lockKey, token);
  return left;
}

async function runWorker(db) {
  const redis = new Redis(process.env.REDIS_URL);
  for (let order = 0; order < orders; order++) {
    console.log(`${options.worker}: ${messages.stock} = ${await sellOne(redis, db)}`);
    await sleep(stepMs / 2);
  }
  await redis.quit();
}

async function runShop(db) {
  await db.query('CREATE TABLE IF NOT EXISTS sample_stock (product text PRIMARY KEY, quantity integer NOT NULL)');
  await db.query("INSERT INTO sample_stock VALUES ('book', 100) ON CONFLICT (product) DO UPDATE SET quantity = 100");
  const workers = ['A', 'B'].map((name) => fork(process.argv[1], [...process.argv.slice(2), '--worker', name]));
  const exits = await Promise.all(workers.map((worker) => once(worker, 'exit')));
  if (exits.some(([code]) => code !== 0)) process.exit(1);
  const { rows } = await db.query("SELECT quantity FROM sample_stock WHERE product = 'book'");
  console.log(`${messages.stock} = ${rows[0].quantity}, ${messages.expected} = ${100 - workers.length * orders}`);
}

// Outside the sandbox, DATABASE_URL could point to a real database.
// zh-cn 在沙箱之外，DATABASE_URL 可能指向真实的数据库。
if (!process.env.DISTRIBUTED_LAB_SOURCE_LINES || !process.env.REDIS_URL || !process.env.DATABASE_URL) {
  console.error(messages.noSandbox);
  process.exit(1);
}

const db = new pg.Client({ connectionString: process.env.DATABASE_URL });
await db.connect();
await (options.worker ? runWorker(db) : runShop(db));
await db.end();
