/** Checks that stock was deducted exactly once for each committed order, and that no half message is left. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { formatElapsed } from '../../common/text/run-times.ts';
import { text } from '../../common/text/text.ts';
import { checkWithdrawals } from '../../course/workloads/messaging/withdrawal-checker.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import { checkUnfinished, type OpenItemReader } from '../../engine/checkers/transactions/unfinished-work.ts';
import { halfMessageIn, halfMessagesOf } from './half-messages.ts';

export function checkDelivery(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkWithdrawals(events), checkUnfinished(events, openHalf));
}

const openHalf: OpenItemReader = (state) => {
  const half = halfMessageIn(state);
  return half && { id: half.order, what: text('a half message', '半消息') };
};

/**
 * Runs `checkDelivery`. If a half message was parked after its last status check but was eventually resolved, the
 * verdict also states how long the message was parked.
 */
export function checkParkedDelivery(events: readonly HistoryEvent[]): CheckResult {
  const result = checkDelivery(events);
  const parked = runModelOf(events)
    .statesOf('{messages}:parked')
    .find(({ value }) => value !== null);
  const half = halfMessagesOf(events).find(({ id, gone }) => gone !== undefined && parked?.value?.includes(`"${id}"`));
  if (result.outcome !== 'holds' || !parked || half?.gone === undefined) return result;
  const length = formatElapsed('for …', parked.time, half.gone);
  const { sentence } = result;
  return {
    ...result,
    name: 'parked-until-answered',
    sentence: text(
      `The half message for ${half.order} was parked ${length.en}, until the producer could report the transaction's status. ${sentence.en}`,
      `${half.order} 的半消息一直挂起，${length['zh-cn']}，等到生产者能响应回查了才投递。${sentence['zh-cn']}`,
    ),
  };
}
