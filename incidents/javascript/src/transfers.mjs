import { Router } from 'express';
import { one, transaction } from './db.mjs';
import { HttpError } from './errors.mjs';
import { findMember } from './members.mjs';

export const transfers = Router();

async function transfer(from, to, credits) {
  return await transaction(async (db) => {
    await db.query('SELECT id FROM member WHERE id IN ($1, $2) ORDER BY id FOR UPDATE', [from, to]);
    const sender = await findMember(db, from);
    if (sender.credits < credits) throw new HttpError(409, 'There are not enough credits.');
    const recipient = await findMember(db, to);
    const update = 'UPDATE member SET credits = $1 WHERE id = $2';
    await db.query(update, [sender.credits - credits, sender.id]);
    await db.query(update, [recipient.credits + credits, recipient.id]);
    const insert = `INSERT INTO credit_transfer (sender_id, recipient_id, credits)
      VALUES ($1, $2, $3) RETURNING id, credits`;
    return await one(db, insert, [sender.id, recipient.id, credits]);
  });
}

transfers.post('/transfers', async (request, response) => {
  const { from, to, credits } = request.body;
  if (![from, to, credits].every(Number.isInteger) || from === to || credits < 1) {
    throw new HttpError(400, 'Two members and a positive number of credits are required.');
  }
  response.status(201).json(await transfer(from, to, credits));
});
