import type { ServiceTools, Session } from 'distributed-lab';

type Payment = { key: string; order: string; customer: string; amount: number };
type Reply = { status: number; body: unknown };
type Entry = { fingerprint: string; answer: Reply | null };

const CLAIM = `INSERT INTO idempotency_key AS entry (key, fingerprint) VALUES ($1, $2)
  ON CONFLICT (key) DO UPDATE SET fingerprint = entry.fingerprint RETURNING fingerprint, answer`;
const COMPLETE = 'UPDATE idempotency_key SET answer = $2 WHERE key = $1';
const DEBIT = 'UPDATE account SET balance = balance - $2 WHERE owner = $1 AND balance >= $2';
const RECORD = 'INSERT INTO charge (order_id, customer, amount) VALUES ($1, $2, $3) RETURNING id';

async function execute({ query }: Session, { order, customer, amount }: Payment): Promise<Reply> {
  const { rowCount } = await query(DEBIT, [customer, amount]);
  if (rowCount === 0) return { status: 402, body: { error: 'insufficient_funds' } };
  const { rows } = await query<{ id: string }>(RECORD, [order, customer, amount]);
  return { status: 201, body: { charge: rows[0]?.id } };
}

export const payments = ({ database }: ServiceTools) => ({
  async pay(payment: Payment): Promise<Reply> {
    const digest = JSON.stringify([payment.order, payment.customer, payment.amount]);
    try {
      return await database.transaction(async (session) => {
        const [entry] = (await session.query<Entry>(CLAIM, [payment.key, digest])).rows;
        if (entry?.fingerprint !== digest) return { status: 422, body: { error: 'key_reused' } };
        if (entry.answer) return entry.answer;
        const reply = await execute(session, payment);
        await session.query(COMPLETE, [payment.key, JSON.stringify(reply)]);
        return reply;
      });
    } catch (error) {
      await database.query('DELETE FROM idempotency_key WHERE key = $1', [payment.key]);
      throw error;
    }
  },
});
