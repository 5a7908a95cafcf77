/** The payment types and charging logic shared by this lab's clients, which differ only in how they use the key. */
import type { Session } from 'distributed-lab';

/** A payment for an order. `amount` is in cents. Every request for the same payment has the same `key`. */
export interface Payment {
  readonly key: string;
  readonly order: string;
  readonly customer: string;
  readonly amount: number;
}

/** An HTTP-style response. */
export interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/** Debits the account and records the charge. */
export async function charge({ query }: Session, { order, customer, amount }: Payment): Promise<Answer> {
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
