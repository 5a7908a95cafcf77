import { Router } from 'express';
import { one, pool, transaction } from './db.mjs';
import { HttpError } from './errors.mjs';
import { findMember } from './members.mjs';
import { withLock } from './redis.mjs';

export const transfers = Router();

async function record(sender, recipient, credits) {
  return await transaction(async (db) => {
    const update = 'UPDATE member SET credits = $1 WHERE id = $2';
    await db.query(update, [sender.credits - credits, sender.id]);
    await db.query(update, [recipient.credits + credits, recipient.id]);
    const insert = `INSERT INTO credit_transfer (sender_id, recipient_id, credits)
      VALUES ($1, $2, $3) RETURNING id, credits`;
    return await one(db, insert, [sender.id, recipient.id, credits]);
  });
}

async function transfer(from, to, credits) {
  return await withLock(`credits:${Math.min(from, to)}`, async () => {
    return await withLock(`credits:${Math.max(from, to)}`, async () => {
      const sender = await findMember(pool, from);
      if (sender.credits < credits) throw new HttpError(409, 'There are not enough credits.');
      const recipient = await findMember(pool, to);
      return await record(sender, recipient, credits);
    });
  });
}

transfers.post('/transfers', async (request, response) => {
  const { from, to, credits } = request.body;
  if (![from, to, credits].every(Number.isInteger) || from === to || credits < 1) {
    throw new HttpError(400, 'Two members and a positive number of credits are required.');
  }
  response.status(201).json(await transfer(from, to, credits));
});
