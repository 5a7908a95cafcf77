/** Explains why a slow but healthy client lost its lock, based on its lease renewals. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatInstant } from '../../../../common/text/run-times.ts';
import { text } from '../../../../common/text/text.ts';
import { blame, blameLastCommand, type Explanation } from '../../core/blame.ts';
import type { RequestedWrite } from './store-writes.ts';

/**
 * Attributes a lost lock to the last renewal attempt. If the client never tried to renew the lease, attributes the loss
 * to the `acquire` call.
 */
export function explainMissedRenewal(
  events: readonly HistoryEvent[],
  { write, turn }: RequestedWrite,
): Partial<Explanation> {
  const run = runModelOf(events);
  if (!turn) return blameLastCommand(run, write.invoke.op);
  const { op, process, to } = turn;
  const acquiredAt = run.operations.get(op)?.completion?.time ?? turn.from;
  // Background renewals are recorded as children of the `acquire` call, even though they are sent after that call
  // returns.
  const last = run.childrenOf(op).findLast(({ from }) => from > acquiredAt && from < to);
  const expiredAt = formatInstant(to);
  if (!last) {
    const cause = text(
      `${process} never renewed its lease, which expired at ${expiredAt.en}.`,
      `${process} 从未续租，租约在${expiredAt['zh-cn']}到期。`,
    );
    return { cause, ...blameLastCommand(run, op) };
  }
  const at = formatInstant(last.from);
  const failed = last.completion?.type !== 'ok' || last.completion.time > to;
  const cause = failed
    ? text(
        `${process}'s renewal at ${at.en} failed and was not retried before the lease expired at ${expiredAt.en}.`,
        `${process} 在${at['zh-cn']}的续租失败了，之后没有再试，租约在${expiredAt['zh-cn']}到期。`,
      )
    : text(
        `${process} last renewed its lease at ${at.en}, and the lease expired at ${expiredAt.en}.`,
        `${process} 在${at['zh-cn']}最后一次续租，租约在${expiredAt['zh-cn']}到期。`,
      );
  return { cause, ...blame(run.operations, last.op) };
}
