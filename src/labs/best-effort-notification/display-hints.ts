/** Describes how the panel should interpret this lab's rows. */
import type { DataAnnotations } from '../../common/protocol/lab-data-annotations.ts';

export const meanings: DataAnnotations = {
  money: ['amount', 'balance'],
  notices: [
    {
      table: 'notification',
      state: 'state',
      pending: 'pending',
      givenUp: 'given up',
      tries: 'tries',
      problem: 'problem',
    },
  ],
};
