/** Judges what a client says of its own lease: whoever relies on that word works for as long as it says. */

import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { type Text, text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { operationsByProcess } from '../../core/history-indexes.ts';
import { type GroupedIndex, type IntervalIndex, indexByTime } from '../../core/interval-index.ts';
import { lastCommandOf, type Operation, operationsOf, statesOf } from '../../core/operations.ts';
import { type Acquisition, acquisitionsOf } from '../model/server-grants.ts';

/** Less is not told from what it takes to hear a server, ns. */
const margin = 250e6;

/** A lease that is counted from after the request that won it, and so outlasts what the server has granted; undefined: none is. */
export function checkLeaseValidity(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const operations = operationsOf(events);
  const states = indexByTime(statesOf(events, key), ({ cause }) => cause);
  const invokedBy = operationsByProcess(operations);
  for (const acquisition of acquisitionsOf(events, key)) {
    const { invoke, completion, grant } = acquisition;
    const { lease } = completion;
    const command = lastCommandOf(operations, invoke.op);
    const sent = operations.get(command)?.invoke.time;
    if (!lease || !grant || sent === undefined) continue;
    const isFromReply = lease.from - sent > margin;
    // Its last request may have made the lease longer, and the server's word for that may be missing: then it has to be asked.
    const end = isFromReply ? grant.leaseEnd : lease.stated && endAsAsked(states('seen'), invokedBy, acquisition);
    const beyond = end === undefined ? 0 : lease.from + lease.length - end;
    if (beyond <= margin) continue;
    const [{ process }, longer] = [invoke, formatDuration(beyond)];
    return {
      outcome: 'violated',
      name: 'lease-overstated',
      sentence: text(
        `${process} counted on ${key} for ${longer} longer than its lease lasted.`,
        `${process} 算出的 ${key} 有效期，比真正的租约长了 ${longer}。`,
      ),
      cause: isFromReply ? fromReply(process) : fromSecondTry(process),
      operations: [invoke.op],
      ...blame(operations, command),
      interval: { from: Math.min(sent, grant.state.time), to: completion.time },
    };
  }
  return undefined;
}

/** When a lease ends, by the server's first word after it was won and before its holder did anything else; undefined: there is none. */
function endAsAsked(
  samples: IntervalIndex<ServerState>,
  invokedBy: GroupedIndex<string, Operation>,
  won: Acquisition,
): number | undefined {
  const { invoke, completion, grant } = won;
  const said = samples.find({ from: completion.time });
  if (!said || said.left === null || said.value !== grant?.state.value) return undefined;
  const hasGoneOn = invokedBy(invoke.process).find(
    { from: completion.time, to: said.time },
    ({ invoke: { time } }) => time > completion.time && time < said.time,
  );
  return hasGoneOn ? undefined : said.time + said.left;
}

function fromReply(process: string): Text {
  return text(
    `${process} counts from the reply, but the lease is running by then. Read the clock before you send the request.`,
    `${process} 从收到回复才开始计时，可那时租约早已在倒计时了。应该在发出请求之前就记下时间。`,
  );
}

function fromSecondTry(process: string): Text {
  return text(
    `${process} counts from its last try, but an earlier one had won the lock. Count from the first whose reply never came.`,
    `${process} 从最后一次尝试开始计时，可锁是更早那次就拿到的。应该从第一次没等到回复的请求算起。`,
  );
}
