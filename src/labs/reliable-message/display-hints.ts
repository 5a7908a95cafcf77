/** Describes how the panel should interpret this lab's rows and streams. */
import type { DataAnnotations } from '../../common/protocol/lab-data-annotations.ts';
import { orderBranches } from '../../course/workloads/messaging/stock-withdrawals.ts';

export const meanings: DataAnnotations = {
  money: ['amount', 'balance'],
  branches: orderBranches,
  halfMessages: [{ stream: '{messages}:half', transaction: 'key', parked: '{messages}:parked' }],
};
