import { bankAt } from './bank.ts';

// Every operation in bank.ts runs at this level, and is not retried.
export const bank = bankAt('READ UNCOMMITTED');
