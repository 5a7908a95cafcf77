/** Uses `patterns/idempotency-key-redis.ts`, which stores the key in Redis while the charge goes to Postgres. */
import type { RedisTools, ServiceTools } from 'distributed-lab';
import { RedisIdempotencyKeys } from '../../patterns/idempotency-key-redis.ts';
import { charge, type Payment } from './charge.ts';

/** The claim's lease duration and the response's retention time, in milliseconds. */
const limits = { lease: 1000, keep: 60_000 };

export const payments = ({ database, redis }: ServiceTools & RedisTools) => {
  const keys = new RedisIdempotencyKeys<Payment>(
    redis,
    (payment) => database.transaction((session) => charge(session, payment)),
    limits,
  );
  // Each payment names its customer, so another customer who reuses a key gets status 422.
  return { pay: (payment: Payment) => keys.answer(payment.key, payment, { account: null }) };
};
