/** Checks that stock was deducted exactly once for each committed order, and for no other order. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { formatInstant } from '../../../common/text/run-times.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { CheckResult } from '../../../engine/checkers/core/check-result.ts';
import { checkExactlyOnce, findMiscount, type Miscount } from '../../../engine/checkers/messaging/exactly-once.ts';
import {
  type ExpectationReader,
  effectsOf,
  type ObservedEffect,
} from '../../../engine/checkers/messaging/message-effects.ts';
import { committedOrders, withdrawalIn } from './stock-withdrawals.ts';

/**
 * Checks that each order caused exactly one stock withdrawal. Also returns the first discrepancy, so that the lab can
 * explain it.
 * @param wanted Lists the orders that must take effect.
 */
export function checkWithdrawals(
  events: readonly HistoryEvent[],
  wanted: ExpectationReader = committedOrders,
): { result: CheckResult; miscount: Miscount | undefined } {
  const result = checkExactlyOnce(events, { effect: withdrawalIn, wanted });
  const found = effectsOf(events, withdrawalIn);
  const miscount = findMiscount(found, wanted(events));
  const sentence = miscount ? describeMiscount(miscount) : found.length > 0 ? describeSuccess(found) : result.sentence;
  return { result: { ...result, sentence }, miscount };
}

function describeMiscount(miscount: Miscount): Text {
  switch (miscount.kind) {
    case 'twice': {
      const { first, second } = miscount;
      const [a, b] = [formatInstant(first.state.time), formatInstant(second.state.time)];
      return text(
        `Stock was deducted twice for ${first.id}: at ${a.en} and at ${b.en}.`,
        `${first.id} 出库了两次：在${a['zh-cn']}出库一次，在${b['zh-cn']}又出库一次。`,
      );
    }
    case 'unwanted': {
      const { id, state } = miscount.found;
      const at = formatInstant(state.time);
      return text(
        `Stock was deducted for ${id} at ${at.en}, but that order was never committed.`,
        `${id} 根本没有提交，库存却在${at['zh-cn']}为它出了库。`,
      );
    }
    case 'never': {
      const { id } = miscount.wanted;
      return text(
        `${id} was committed, but stock was never deducted for it.`,
        `${id} 下单成功了，库存却始终没有出库。`,
      );
    }
  }
}

function describeSuccess(found: readonly ObservedEffect[]): Text {
  const [one] = found;
  return one && found.length === 1
    ? text(`Stock was deducted exactly once for ${one.id}.`, `${one.id} 恰好出库一次。`)
    : text(
        `Stock was deducted exactly once for each of the ${found.length} orders.`,
        `${found.length} 笔订单，各出库一次。`,
      );
}
