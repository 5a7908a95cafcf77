/** How a client that was only slow came to lose its lock: what it had done to keep it. */
import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame, type Explanation } from '../../core/blame.ts';
import { childrenOf, lastCommandOf, operationsOf } from '../../core/operations.ts';
import type { RequestedWrite } from './store-writes.ts';

/** Says when the lease was renewed last, and with what success; blames that, or the acquire after which it never was. */
export function explainMissedRenewal(
  events: readonly HistoryEvent[],
  { write, turn }: RequestedWrite,
): Partial<Explanation> {
  const operations = operationsOf(events);
  if (!turn) return blame(operations, lastCommandOf(operations, write.invoke.op));
  const { op, process, to } = turn;
  const won = operations.get(op)?.completion?.time ?? turn.from;
  // What an acquire has begun, and sends when it is over, keeps the lock.
  const last = childrenOf(operations, op).findLast(({ invoke }) => invoke.time > won && invoke.time < to);
  const over = formatDuration(to);
  if (!last) {
    const cause = text(
      `${process} never renewed its lease, which was over at ${over}.`,
      `${process} 从未续租，租约在 ${over} 到期。`,
    );
    return { cause, ...blame(operations, lastCommandOf(operations, op)) };
  }
  const at = formatDuration(last.invoke.time);
  const failed = last.completion?.type !== 'ok' || last.completion.time > to;
  const cause = failed
    ? text(
        `${process}'s renewal at ${at} failed, and it tried no other before its lease was over at ${over}.`,
        `${process} 在 ${at} 的续租失败了，之后没有再试，租约在 ${over} 到期。`,
      )
    : text(
        `${process} renewed its lease last at ${at}, and it was over at ${over}.`,
        `${process} 最后一次续租是在 ${at}，租约在 ${over} 到期。`,
      );
  return { cause, ...blame(operations, last.invoke.op) };
}
