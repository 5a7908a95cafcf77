/** Checks that stock was deducted exactly once for each committed order, and never for an uncommitted order. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { checkWithdrawals } from '../../course/workloads/messaging/withdrawal-checker.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';

export const checkDelivery = (events: readonly HistoryEvent[]): CheckResult => checkWithdrawals(events);
