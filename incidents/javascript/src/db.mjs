import pg from 'pg';
import { HttpError, logError } from './errors.mjs';

export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', logError);
pool.on('connect', (db) => db.on('error', logError));

export async function one(db, sql, values) {
  const { rows } = await db.query(sql, values);
  if (rows.length === 0) throw new HttpError(404, 'Not found.');
  return rows[0];
}

export async function transaction(work) {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    const result = await work(db);
    await db.query('COMMIT');
    return result;
  } catch (error) {
    await db.query('ROLLBACK').catch(logError);
    throw error;
  } finally {
    db.release();
  }
}
