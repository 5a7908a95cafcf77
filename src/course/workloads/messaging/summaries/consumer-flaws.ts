/** Recognizes consumer flaws from the consumer's statements and the rows that it committed. */

import { isDeepStrictEqual } from 'node:util';
import type { Invoke, ServerState } from '../../../../common/protocol/history.ts';
import type { Operation } from '../../../../common/run-model/operations.ts';
import { inSameTransaction } from '../../../../common/run-model/row-changes.ts';
import { analyzeCommand } from '../../../../common/sql/analyze.ts';
import { mentionsTable } from '../../../../common/sql/predicates.ts';
import { firstSkippedWrite } from '../../summaries/guarding-writes.ts';
import { consumer, type OrderTrace, type TracedRun } from './order-traces.ts';

/** Returns the inbox row that committed together with the order's first deduction. */
export function inboxRowOf({ inbox }: TracedRun, { withdrawals: [first] }: OrderTrace): ServerState | undefined {
  return first && inbox.find((row) => inSameTransaction(row, first));
}

/** Returns the flaw in the consumer's deduplication. A consumer that may use other storage for it is not reported. */
export function inboxFlaw(run: TracedRun, order: OrderTrace): 'absent' | 'separate' | undefined {
  if (order.withdrawals.length === 0 || inboxRowOf(run, order)) return undefined;
  if (run.model.commands.some((one) => one.process === consumer && mayDeduplicate(one))) return undefined;
  return run.inbox.length > 0 ? 'separate' : 'absent';
}

function mayDeduplicate({ invoke }: Operation): boolean {
  const sql = analyzeCommand(invoke);
  if (!sql.verb) return /^redis\.[^x]/.test(invoke.operation);
  if (mentionsTable(sql, 'withdrawal'))
    return sql.statements.some((one) => one.onConflict || one.words.includes('SELECT'));
  return !sql.step && sql.words[0] !== 'SET' && !/\binbox/i.test(sql.text);
}

/** Returns the acknowledgment of a message if the consumer sent it before storing anything about the order. */
export function earlyAcknowledgment({ acknowledgment, statements: [first] }: OrderTrace): Invoke | undefined {
  return acknowledgment && first && acknowledgment.time < first.invoke.time ? acknowledgment : undefined;
}

/** Finds an inbox INSERT that changed nothing because another order's only delivery had already used its key. */
export function inboxCollision(
  run: TracedRun,
  { deliveries: [delivery] }: OrderTrace,
): { readonly other: OrderTrace; readonly insert: Operation } | undefined {
  const skipped = run.model.commands.filter((one) => one.from > (delivery?.time ?? 0) && firstSkippedWrite([one]));
  for (const other of run.orders.filter(({ deliveries, sends }) => deliveries.length === 1 && sends.length <= 1)) {
    const row = inboxRowOf(run, other);
    const insert = row && skipped.find(({ args }) => isDeepStrictEqual(args, run.model.writeOf(row)?.args));
    if (insert) return { other, insert };
  }
  return undefined;
}
