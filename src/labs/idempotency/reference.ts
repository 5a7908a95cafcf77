/** Uses `patterns/idempotency-key.ts`, which writes the key, the charge and the response in one transaction. */
import type { ServiceTools } from 'distributed-lab';
import { IdempotencyKeys } from '../../patterns/idempotency-key.ts';
import { charge, type Payment } from './charge.ts';

export const payments = ({ database }: ServiceTools) => {
  const keys = new IdempotencyKeys<Payment>(database, charge);
  return { pay: (payment: Payment) => keys.answer(payment.key, payment, { account: payment.customer }) };
};
