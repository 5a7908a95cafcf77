/** Checks that stock was deducted exactly once for each committed order, and names how messages were delivered. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { committedOrders } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { checkWithdrawals } from '../../course/workloads/messaging/withdrawal-checker.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { type CheckResult, passed } from '../../engine/checkers/core/check-result.ts';
import { checkUnfinished } from '../../engine/checkers/transactions/unfinished-work.ts';
import type { HalfMessage } from './harness.ts';

export function checkDelivery(events: readonly HistoryEvent[]): CheckResult {
  const result = checkWithdrawals(events);
  if (result.outcome === 'violated') return result;
  const run = runModelOf(events);
  const left = checkUnfinished(events, (state) => {
    const half = rowOf<HalfMessage>('half', state);
    return half && { id: half.key, what: text('a half message', '半消息') };
  });
  if (left.outcome === 'violated') return left;
  // A status check may roll back a slow order, even if it is the only one.
  const isRolledBack = run.named('rocketmq.rollback').length > 0;
  if (result.name === 'nothing-due' && isRolledBack && run.faults.length > 0) {
    const sentence = text('The order and its half message were both rolled back.', '订单和它的半消息都已回滚。');
    return passed('rolled-back-together', sentence);
  }
  const byOrder = Map.groupBy(events, messageKeyOf);
  const [name] = committedOrders(events).flatMap(({ id }) => deliveryOf(runModelOf(byOrder.get(id) ?? [])) ?? []);
  return name && result.outcome === 'holds' ? { ...result, name } : result;
}

/** Extracts the message key from a command or a broker state event. The message key is the order ID. */
function messageKeyOf(event: HistoryEvent): string | undefined {
  if (event.type === 'state') return (rowOf<HalfMessage>('half', event) ?? rowOf<HalfMessage>('messages', event))?.key;
  return event.type === 'invoke' ? (event.value as HalfMessage | undefined)?.key : undefined;
}

/** Names anything unusual about how a message was delivered. `run` contains only the events of that message. */
function deliveryOf(run: RunModel): string | undefined {
  const messagesIn = (topic: string): HalfMessage[] =>
    run.states.flatMap((one) => rowOf<HalfMessage>(topic, one) ?? []);
  if (messagesIn('half').some(({ state }) => state === 'given up')) return 'parked-until-answered';
  if (run.named('rocketmq.rollback').length > 0) return 'delivered-after-rollback';
  if (messagesIn('messages').length > 1) return 'duplicate-ignored';
  return Object(run.named('rocketmq.commit')[0]?.args).checks ? 'delivered-by-check' : undefined;
}
