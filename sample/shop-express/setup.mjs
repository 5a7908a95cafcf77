// The connections and helpers that buggy.mjs and fixed.mjs share.
// zh-cn buggy.mjs 和 fixed.mjs 共用的连接和辅助函数。
import { randomUUID } from 'node:crypto';
import express from 'express';
import Redis from 'ioredis';
import pg from 'pg';

const { PORT = 3000, DATABASE_URL, REDIS_URL } = process.env;
if (!DATABASE_URL || !REDIS_URL) throw new Error('Set DATABASE_URL and REDIS_URL. See README.md.');

const leaseMs = 30_000;
const deleteIfOwner = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
const logError = (error) => console.error(error.message);

const redis = new Redis(REDIS_URL).on('error', logError);
const pool = new pg.Pool({ connectionString: DATABASE_URL });

// Without these listeners, a broken connection terminates the process.
// zh-cn 如果没有这些监听器，连接中断会导致进程退出。
pool.on('error', logError);
pool.on('connect', (db) => db.on('error', logError));

export class Conflict extends Error {
  status = 409;
}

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

export async function acquire(key) {
  const token = randomUUID();
  if (!(await redis.set(key, token, 'PX', leaseMs, 'NX'))) throw new Conflict('Another order is in progress.');
  return { key, token };
}

export async function release({ key, token }) {
  await redis.eval(deleteIfOwner, 1, key, token);
}

export const routes = express.Router();

routes.get('/health', async (_request, response) => {
  await Promise.all([pool.query('SELECT 1'), redis.ping()]);
  response.sendStatus(200);
});

function sendError(error, _request, response, _next) {
  response.status(error.status ?? 500).json({ error: error.message });
}

export function listen() {
  express().use(express.json(), routes, express.static('public'), sendError).listen(PORT, '127.0.0.1');
}
