/** Judges what a client says of its own lease: whoever relies on that word works for as long as it says. */
import { formatDuration } from '../protocol/duration.ts';
import type { HistoryEvent } from '../protocol/history.ts';
import { text } from '../protocol/text.ts';
import { blame } from './explanation.ts';
import { acquisitionsOf } from './grants.ts';
import type { Judgement } from './judgement.ts';
import { lastCommandOf, operationsOf } from './operations.ts';

/** Less is not told from what it takes to hear a server, ns. */
const margin = 250e6;

/** A lease that is counted from after the last request for it, and so outlasts what the server has granted; undefined: none is. */
export function judgeValidity(events: readonly HistoryEvent[], key: string): Judgement | undefined {
  const operations = operationsOf(events);
  for (const { invoke, completion, grant } of acquisitionsOf(events, key)) {
    const { lease } = completion;
    const command = lastCommandOf(operations, invoke.op);
    const sent = operations.get(command ?? -1)?.invoke.time;
    if (!lease || !grant || sent === undefined) continue;
    const beyond = lease.from + lease.length - grant.leaseEnd;
    if (Math.min(beyond, lease.from - sent) <= margin) continue;
    const [{ process }, longer] = [invoke, formatDuration(beyond)];
    return {
      outcome: 'violated',
      name: 'lease-overstated',
      sentence: text(
        `${process} counted on ${key} for ${longer} longer than its lease lasted.`,
        `${process} 算出的 ${key} 有效期，比真正的租约长了 ${longer}。`,
      ),
      cause: text(
        `${process} counts from the reply, but the lease is running by then. Read the clock before you send the request.`,
        `${process} 从收到回复才开始计时，可那时租约早已在倒计时了。应该在发出请求之前就记下时间。`,
      ),
      operations: [invoke.op],
      ...blame(operations, command),
      interval: { from: sent, to: completion.time },
    };
  }
  return undefined;
}
