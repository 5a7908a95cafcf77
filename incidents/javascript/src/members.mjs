import { Router } from 'express';
import { one, pool } from './db.mjs';

export const members = Router();

export async function findMember(db, id) {
  return await one(db, 'SELECT * FROM member WHERE id = $1', [id]);
}

export async function findMemberByEmail(db, email) {
  return await one(db, 'SELECT * FROM member WHERE email = lower(trim($1))', [email]);
}

members.get('/members/:id', async (request, response) => {
  response.json(await findMember(pool, request.params.id));
});
