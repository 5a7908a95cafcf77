// The helpers that both services use. Each service has its own process and database.
// zh-cn 两个服务共用的辅助函数。每个服务都有自己的进程和数据库。
import express from 'express';
import pg from 'pg';

const { PORT = 3000, DATABASE_URL, CALL_TIMEOUT_MS = 2000 } = process.env;
if (!DATABASE_URL) throw new Error('Set DATABASE_URL. See README.md.');

export const logError = (error) => console.error(error.message);
export const pool = new pg.Pool({ connectionString: DATABASE_URL });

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

// Returns the fetch options for a POST request with a JSON body and a timeout.
// zh-cn 返回 fetch 的选项：带 JSON 请求体和超时的 POST 请求。
export function post(body, headers) {
  return {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...headers },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(Number(CALL_TIMEOUT_MS)),
  };
}

export const routes = express.Router();

routes.get('/health', async (_request, response) => {
  await pool.query('SELECT 1');
  response.sendStatus(200);
});

function sendError(error, _request, response, _next) {
  response.status(error.status ?? 500).json({ error: error.message });
}

export function listen() {
  express().use(express.json(), routes, sendError).listen(PORT, '127.0.0.1');
}
