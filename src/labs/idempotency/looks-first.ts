import type { ServiceTools } from 'distributed-lab';
import { type Answer, charge, type Payment } from './charge.ts';

/** Looks up the key, charges if the key is missing, and then stores the key. */
export const payments = ({ database }: ServiceTools) => ({
  async pay(payment: Payment) {
    const { rows } = await database.query<{ answer: Answer }>('SELECT answer FROM idempotency_key WHERE key = $1', [
      payment.key,
    ]);
    if (rows[0]) return rows[0].answer;
    const answer = await database.transaction((session) => charge(session, payment));
    await database.query(
      "INSERT INTO idempotency_key (key, fingerprint, answer) VALUES ($1, '', $2) ON CONFLICT DO NOTHING",
      [payment.key, JSON.stringify(answer)],
    );
    return answer;
  },
});
