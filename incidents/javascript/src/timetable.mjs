import { Router } from 'express';
import { one, pool, transaction } from './db.mjs';
import { HttpError } from './errors.mjs';
import { redis } from './redis.mjs';

const CACHE_SECONDS = 24 * 60 * 60;

export const timetable = Router();

async function classesOn(branchId, day) {
  const edition = (await redis.get(`timetable:${branchId}:edition`)) ?? 0;
  const key = `timetable:${branchId}:${edition}:${day}`;
  const cached = await redis.get(key);
  if (cached) return JSON.parse(cached);
  const { rows } = await pool.query(
    `SELECT id, title, hour, room FROM gym_class
      WHERE branch_id = $1 AND day = $2 ORDER BY hour FOR SHARE`,
    [branchId, day],
  );
  await redis.set(key, JSON.stringify(rows), 'EX', CACHE_SECONDS);
  return rows;
}

async function notifyAttendees(db, classId, message) {
  const { rows } = await db.query('SELECT member_id FROM booking WHERE class_id = $1', [classId]);
  const sql = 'INSERT INTO notice (member_id, message) VALUES ($1, $2)';
  for (const booking of rows) await db.query(sql, [booking.member_id, message]);
}

async function moveClass(id, room) {
  return await transaction(async (db) => {
    const sql = 'UPDATE gym_class SET room = $1 WHERE id = $2 RETURNING *';
    const gymClass = await one(db, sql, [room, id]);
    await redis.incr(`timetable:${gymClass.branch_id}:edition`);
    await notifyAttendees(db, id, `${gymClass.title} has moved to room ${room}.`);
    return gymClass;
  });
}

timetable.get('/branches/:id/timetable/:day', async (request, response) => {
  const branch = await one(pool, 'SELECT id, name FROM branch WHERE id = $1', [request.params.id]);
  response.json({ branch: branch.name, classes: await classesOn(branch.id, request.params.day) });
});

timetable.put('/classes/:id/room', async (request, response) => {
  if (!Number.isInteger(request.body.room)) throw new HttpError(400, 'A room is required.');
  const { id, title, hour, room } = await moveClass(request.params.id, request.body.room);
  response.json({ id, title, hour, room });
});
