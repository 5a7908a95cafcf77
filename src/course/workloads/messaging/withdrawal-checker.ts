/** Checks that stock was deducted exactly once for each committed order, and for no other order. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import type { CheckResult } from '../../../engine/checkers/core/check-result.ts';
import { checkExactlyOnce } from '../../../engine/checkers/messaging/exactly-once.ts';
import type { ExpectationReader } from '../../../engine/checkers/messaging/message-effects.ts';
import { committedOrders, withdrawalIn } from './stock-withdrawals.ts';

/** @param wanted Lists the orders that must take effect. */
export function checkWithdrawals(
  events: readonly HistoryEvent[],
  wanted: ExpectationReader = committedOrders,
): CheckResult {
  return checkExactlyOnce(events, { effect: withdrawalIn, wanted });
}
