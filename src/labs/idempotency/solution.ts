import type { RedisTools, ServiceTools, Session } from 'distributed-lab';

interface Payment {
  readonly key: string;
  readonly order: string;
  readonly customer: string;
  readonly amount: number;
}

interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/** Debits the account and records the charge. */
async function charge({ query }: Session, { order, customer, amount }: Payment): Promise<Answer> {
  const { rowCount } = await query('UPDATE account SET balance = balance - $2 WHERE owner = $1 AND balance >= $2', [
    customer,
    amount,
  ]);
  if (rowCount === 0) return { status: 402, body: { error: 'There is not enough money.' } };
  const { rows } = await query<{ id: string }>(
    'INSERT INTO charge (order_id, customer, amount) VALUES ($1, $2, $3) RETURNING id',
    [order, customer, amount],
  );
  return { status: 201, body: { charge: rows[0]?.id, amount } };
}

/** Returns the fields that must match for two requests to count as the same. */
const fingerprintOf = ({ order, customer, amount }: Payment): string => JSON.stringify([order, customer, amount]);

export const payments = ({ database }: ServiceTools & RedisTools) => ({
  async pay(payment: Payment): Promise<Answer> {
    return database.transaction(async (session) => {
      // If another transaction has inserted this key, the INSERT waits for it to finish.
      const { rowCount: first } = await session.query(
        'INSERT INTO idempotency_key (key, fingerprint) VALUES ($1, $2) ON CONFLICT (key) DO NOTHING',
        [payment.key, fingerprintOf(payment)],
      );
      if (first === 0) return replay(session, payment);
      const answer = await charge(session, payment);
      await session.query('UPDATE idempotency_key SET answer = $2 WHERE key = $1', [
        payment.key,
        JSON.stringify(answer),
      ]);
      return answer;
    });
  },
});

/** Returns the stored response to the first request with this key. */
async function replay({ query }: Session, payment: Payment): Promise<Answer> {
  const { rows } = await query<{ fingerprint: string; answer: Answer }>(
    'SELECT fingerprint, answer FROM idempotency_key WHERE key = $1',
    [payment.key],
  );
  const [first] = rows;
  if (!first) return { status: 409, body: { error: 'A request with this key is in progress.' } };
  if (first.fingerprint !== fingerprintOf(payment)) {
    return { status: 422, body: { error: 'The key was used for another request.' } };
  }
  return first.answer;
}
