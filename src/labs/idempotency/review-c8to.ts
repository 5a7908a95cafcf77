import type { ServiceTools, Session } from 'distributed-lab';

type Payment = { key: string; order: string; customer: string; amount: number };
type Outcome = { status: number; body: unknown };
type Stored = { fingerprint: string; answer: Outcome };

const RESERVE = `INSERT INTO idempotency_key (key, fingerprint) VALUES ($1, $2)
  ON CONFLICT (key) DO NOTHING`;
const FIND = 'SELECT fingerprint, answer FROM idempotency_key WHERE key = $1';
const FINISH = 'UPDATE idempotency_key SET answer = $2 WHERE key = $1';
const WITHDRAW = 'UPDATE account SET balance = balance - $2 WHERE owner = $1 AND balance >= $2';
const CHARGE = 'INSERT INTO charge (order_id, customer, amount) VALUES ($1, $2, $3) RETURNING id';

class Declined extends Error {}

async function handle({ query }: Session, payment: Payment): Promise<Outcome> {
  const { key, order, customer, amount } = payment;
  const fingerprint = JSON.stringify([order, customer, amount]);
  if ((await query(RESERVE, [key, fingerprint])).rowCount === 0) {
    const [stored] = (await query<Stored>(FIND, [key])).rows;
    if (stored?.fingerprint === fingerprint) return stored.answer;
    return { status: 422, body: { error: 'key_reused' } };
  }
  if ((await query(WITHDRAW, [customer, amount])).rowCount === 0) throw new Declined();
  const { rows } = await query<{ id: string }>(CHARGE, [order, customer, amount]);
  const outcome = { status: 201, body: { charge: rows[0]?.id } };
  await query(FINISH, [key, JSON.stringify(outcome)]);
  return outcome;
}

export const payments = ({ database }: ServiceTools) => ({
  async pay(payment: Payment): Promise<Outcome> {
    try {
      return await database.transaction((session) => handle(session, payment));
    } catch (error) {
      if (error instanceof Declined) return { status: 402, body: { error: 'insufficient_funds' } };
      throw error;
    }
  },
});
