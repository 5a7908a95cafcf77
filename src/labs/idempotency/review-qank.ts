import type { ServiceTools, Session } from 'distributed-lab';

type Payment = { key: string; order: string; customer: string; amount: number };
type Result = { status: number; body: unknown };
type Seen = { fingerprint: string; answer: Result };

const BALANCE = 'SELECT balance FROM account WHERE owner = $1 FOR UPDATE';
const LOOK_UP = 'SELECT fingerprint, answer FROM idempotency_key WHERE key = $1';
const CHARGE = 'INSERT INTO charge (order_id, customer, amount) VALUES ($1, $2, $3) RETURNING id';
const REMEMBER = 'INSERT INTO idempotency_key (key, fingerprint, answer) VALUES ($1, $2, $3)';

async function settle({ query }: Session, payment: Payment, balance: number): Promise<Result> {
  const { order, customer, amount } = payment;
  if (balance < amount) return { status: 402, body: { error: 'insufficient_funds' } };
  await query('UPDATE account SET balance = $2 WHERE owner = $1', [customer, balance - amount]);
  const { rows } = await query<{ id: string }>(CHARGE, [order, customer, amount]);
  return { status: 201, body: { charge: rows[0]?.id } };
}

export const payments = ({ database }: ServiceTools) => ({
  async pay(payment: Payment): Promise<Result> {
    const { key, order, customer, amount } = payment;
    const fingerprint = JSON.stringify([order, customer, amount]);
    return database.transaction(async (session) => {
      const [account] = (await session.query<{ balance: string }>(BALANCE, [customer])).rows;
      const [seen] = (await session.query<Seen>(LOOK_UP, [key])).rows;
      if (seen?.fingerprint === fingerprint) return seen.answer;
      if (seen) return { status: 422, body: { error: 'key_reused' } };
      const result = await settle(session, payment, Number(account?.balance ?? 0));
      await session.query(REMEMBER, [key, fingerprint, JSON.stringify(result)]);
      return result;
    });
  },
});
