import { Router } from 'express';
import { one, pool } from './db.mjs';
import { HttpError, logError } from './errors.mjs';
import { findMember } from './members.mjs';
import { get, post } from './providers.mjs';

export const lockers = Router();

async function findLocker(db, id) {
  const sql = `SELECT id, member_id AS renter
    FROM locker LEFT JOIN locker_rental ON locker_id = id WHERE id = $1`;
  return await one(db, sql, [id]);
}

async function grantAccess(lockerId, member) {
  const body = { locker: lockerId, wristband: member.wristband };
  return await post('doors', '/grants', `locker-${lockerId}-${member.id}`, body);
}

async function activate(lockerId, member) {
  const grant = await grantAccess(lockerId, member);
  const sql = 'UPDATE locker_rental SET grant_id = $1 WHERE locker_id = $2';
  await pool.query(sql, [grant.id, lockerId]);
}

async function rent(lockerId, memberId) {
  const member = await findMember(pool, memberId);
  const locker = await findLocker(pool, lockerId);
  if (locker.renter) throw new HttpError(409, 'This is already taken.');
  const sql = 'INSERT INTO locker_rental (locker_id, member_id) VALUES ($1, $2)';
  await pool.query(sql, [locker.id, member.id]);
  await activate(locker.id, member).catch(logError);
  return { id: locker.id, renter: member.id };
}

export async function activateRentals() {
  const { rows } = await pool.query('SELECT * FROM locker_rental WHERE grant_id IS NULL');
  for (const rental of rows) {
    const member = await findMember(pool, rental.member_id);
    await activate(rental.locker_id, member).catch(logError);
  }
}

lockers.post('/lockers/:id/rental', async (request, response) => {
  response.status(201).json(await rent(request.params.id, request.body.member));
});

lockers.get('/lockers/:id', async (request, response) => {
  const locker = await findLocker(pool, request.params.id);
  const grants = await get('doors', `/grants?locker=${locker.id}`);
  response.json({ ...locker, wristbands: grants.map((grant) => grant.wristband) });
});
