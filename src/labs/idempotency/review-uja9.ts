import type { ServiceTools, Session } from 'distributed-lab';

type Payment = { key: string; order: string; customer: string; amount: number };
type Reply = { status: number; body: unknown };
type Receipt = { fingerprint: string; answer: Reply };

const DEBIT = 'UPDATE account SET balance = balance - $2 WHERE owner = $1 AND balance >= $2';
const BOOK = 'INSERT INTO charge (order_id, customer, amount) VALUES ($1, $2, $3) RETURNING id';
const SAVE = 'INSERT INTO idempotency_key (key, fingerprint, answer) VALUES ($1, $2, $3)';
const LOAD = 'SELECT fingerprint, answer FROM idempotency_key WHERE key = $1';
const UNIQUE_VIOLATION = '23505';

async function collect({ query }: Session, { order, customer, amount }: Payment): Promise<Reply> {
  const debit = await query(DEBIT, [customer, amount]);
  if (debit.rowCount === 0) return { status: 402, body: { error: 'insufficient_funds' } };
  const { rows } = await query<{ id: string }>(BOOK, [order, customer, amount]);
  return { status: 201, body: { charge: rows[0]?.id } };
}

export const payments = ({ database }: ServiceTools) => ({
  async pay(payment: Payment): Promise<Reply> {
    const fingerprint = JSON.stringify([payment.order, payment.customer, payment.amount]);
    try {
      return await database.transaction(async (session) => {
        const reply = await collect(session, payment);
        await session.query(SAVE, [payment.key, fingerprint, JSON.stringify(reply)]);
        return reply;
      });
    } catch (error) {
      if ((error as { code?: string }).code !== UNIQUE_VIOLATION) throw error;
    }
    const [receipt] = (await database.query<Receipt>(LOAD, [payment.key])).rows;
    if (receipt?.fingerprint === fingerprint) return receipt.answer;
    return { status: 422, body: { error: 'key_reused' } };
  },
});
