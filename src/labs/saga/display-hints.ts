/** Annotations that the panel uses to display this lab's rows. */
import type { DataAnnotations } from '../../common/protocol/lab-data-annotations.ts';

export const meanings: DataAnnotations = {
  money: ['amount', 'balance'],
  branches: [
    {
      table: 'saga',
      transaction: 'id',
      whole: true,
      state: {
        column: 'state',
        words: { running: 'running', compensating: 'compensating', done: 'done', compensated: 'compensated' },
      },
    },
    // For the orders database, display the order's status instead of the step records. An order remains open until it
    // is approved or rejected.
    {
      table: 'orders',
      transaction: 'id',
      state: { column: 'status', words: { pending: 'running', approved: 'done', rejected: 'compensated' } },
    },
    {
      table: 'saga_step',
      services: ['inventory', 'accounts'],
      transaction: 'saga',
      state: { column: 'state', words: { done: 'done', refused: 'refused', compensated: 'compensated' } },
    },
  ],
};
