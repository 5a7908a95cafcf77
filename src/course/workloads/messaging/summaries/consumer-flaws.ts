/** Recognizes consumer flaws from the consumer's statements and the rows that it committed. */

import type { Invoke, ServerState } from '../../../../common/protocol/history.ts';
import { inSameTransaction } from '../../../../common/run-model/row-changes.ts';
import { sqlOf } from '../../summaries/history-queries.ts';
import { consumer, type OrderTrace, type TracedRun } from './order-traces.ts';

/** Returns the inbox row that committed together with the order's first deduction. */
export function inboxRowOf({ inbox }: TracedRun, { withdrawals: [first] }: OrderTrace): ServerState | undefined {
  return first && inbox.find((row) => inSameTransaction(row, first));
}

/** Returns the flaw in the consumer's deduplication. A consumer that may use other storage for it is not reported. */
export function inboxFlaw(run: TracedRun, order: OrderTrace): 'absent' | 'separate' | undefined {
  if (order.withdrawals.length === 0 || inboxRowOf(run, order)) return undefined;
  const mayDeduplicate = [...run.operations.values()].some((command) => {
    const { process, operation } = command.invoke;
    if (process !== consumer) return false;
    const sql = sqlOf(command);
    if (!sql) return /^redis\.[^x]/.test(operation);
    if (/\bwithdrawal\b/i.test(sql)) return /\b(select|conflict)\b/i.test(sql);
    return !/^(begin|commit|rollback|set)\b|\binbox/i.test(sql);
  });
  if (mayDeduplicate) return undefined;
  return run.inbox.length > 0 ? 'separate' : 'absent';
}

/** Returns the acknowledgment of a message if the consumer sent it before storing anything about the order. */
export function earlyAcknowledgment({ acknowledgment, statements: [first] }: OrderTrace): Invoke | undefined {
  return acknowledgment && first && acknowledgment.time < first.invoke.time ? acknowledgment : undefined;
}
