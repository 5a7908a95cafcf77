import type { ServiceTools } from 'distributed-lab';
import { charge, type Payment } from './charge.ts';

/** Treats every request as a new payment. */
export const payments = ({ database }: ServiceTools) => ({
  async pay(payment: Payment) {
    return database.transaction((session) => charge(session, payment));
  },
});
