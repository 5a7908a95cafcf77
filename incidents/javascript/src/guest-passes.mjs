import { Router } from 'express';
import { one, pool, transaction } from './db.mjs';
import { HttpError } from './errors.mjs';
import { findMemberByEmail } from './members.mjs';

export const guestPasses = Router();

async function issuePass(email, guest) {
  return await transaction(async (db) => {
    const member = await findMemberByEmail(db, email);
    await db.query('SELECT id FROM member WHERE id = $1 FOR UPDATE', [member.id]);
    const { rowCount } = await db.query(
      "SELECT id FROM guest_pass WHERE member_id = $1 AND month = to_char(now(), 'YYYY-MM')",
      [member.id],
    );
    if (rowCount > 0) throw new HttpError(409, "This month's guest pass has been issued.");
    const sql = 'INSERT INTO guest_pass (member_id, guest) VALUES ($1, $2) RETURNING id, guest';
    return await one(db, sql, [member.id, guest]);
  });
}

guestPasses.post('/guest-passes', async (request, response) => {
  const { email, guest } = request.body;
  if (!email || !guest) throw new HttpError(400, 'An email address and a guest are required.');
  const pass = await issuePass(email, guest);
  response.status(201).json(pass);
});

guestPasses.get('/members/:id/guest-passes', async (request, response) => {
  const sql = 'SELECT month, guest FROM guest_pass WHERE member_id = $1 ORDER BY id';
  const { rows } = await pool.query(sql, [request.params.id]);
  response.json(rows);
});
