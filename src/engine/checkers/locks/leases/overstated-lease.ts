/** Checks the lease validity that a client reports, because callers rely on it to decide how long they can work. */

import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import { type GroupedIndex, type IntervalIndex, indexByTime } from '../../../../common/run-model/interval-index.ts';
import { isUnanswered, lastCommandOf, type Operation } from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { faultsAffecting } from '../../../../common/run-model/run-queries.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { blameOperation } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';
import { type Acquisition, acquisitionsOf } from '../model/server-grants.ts';

/** Tolerance for comparing lease times, in ns. A smaller difference could be caused by observer lag. */
const margin = 250e6;
/** The tolerance if the client's lease starts after the grant was observed, which observer lag cannot explain. */
const provenMargin = 10e6;

/**
 * Detects a client that overestimated its lease. A client must start timing the lease when it sends the request.
 * Otherwise, the client may still rely on the lock after the lease has expired on the server. Returns undefined if
 * there is no violation.
 */
export function checkLeaseValidity(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const run = runModelOf(events);
  const states = indexByTime(run.statesOf(key), ({ cause }) => cause);
  const invokedBy = operationsByProcess(run.operations);
  const holdsOf = faultsAffecting(run, 'hold');
  for (const acquisition of acquisitionsOf(events, key)) {
    const { invoke, completion, grant } = acquisition;
    const { lease } = completion;
    const command = lastCommandOf(run.operations, invoke.op);
    const sent = run.operations.get(command)?.from;
    if (!lease || !grant || sent === undefined) continue;
    // The recorder moves an earlier start up to the call, so the client may have stated an earlier end than this one.
    if (lease.stated && lease.from === invoke.time) continue;
    const isDelayed = holdsOf(invoke.process).find({ from: invoke.time, to: completion.time }) !== undefined;
    const isAfterGrant =
      isDelayed &&
      (grant.state.left ?? Number.POSITIVE_INFINITY) <= lease.length &&
      lease.from - Math.max(sent, grant.state.time) > provenMargin;
    const isFromReply = isAfterGrant || lease.from - sent > margin;
    // The last request may have extended the lease without triggering a notification, so read the expiration time from
    // a polled sample. A lease timed from the response is compared with the grant instead.
    const end = isFromReply ? grant.leaseEnd : lease.stated && sampledLeaseEnd(states('seen'), invokedBy, acquisition);
    const beyond = end === undefined ? 0 : lease.from + lease.length - end;
    if (beyond <= (isAfterGrant ? provenMargin : margin)) continue;
    const [{ process }, longer] = [invoke, formatDuration(beyond)];
    const wasRetried = run.childrenOf(invoke.op).some((one) => one.op !== command && isUnanswered(one));
    // If the lease was granted in full, a later command shortened it, and the holder's estimate is not at fault.
    const granted = grant.state.time + (grant.state.left ?? 0);
    if (!isFromReply && !wasRetried && lease.from + lease.length - granted <= margin) continue;
    const sentence = text(
      `${process} overestimated its lease on ${key} by ${longer}.`,
      `${process} 算出的 ${key} 有效期，比真正的租约长了 ${longer}。`,
    );
    return violated('lease-overstated', sentence, {
      ...((isFromReply || wasRetried) && { cause: isFromReply ? fromReply(process) : fromRetry(process) }),
      ...blameOperation(run, invoke.op, command),
      interval: { from: Math.min(sent, grant.state.time), to: completion.time },
    });
  }
  return undefined;
}

/**
 * Returns the lease's expiration time from the first sample taken after the acquisition. Returns undefined if no sample
 * was taken before the holder's next operation.
 */
function sampledLeaseEnd(
  samples: IntervalIndex<ServerState>,
  invokedBy: GroupedIndex<string, Operation>,
  won: Acquisition,
): number | undefined {
  const { invoke, completion, grant } = won;
  const sample = samples.find({ from: completion.time });
  if (!sample || sample.left === null || sample.value !== grant?.state.value) return undefined;
  const nextOperation = invokedBy(invoke.process).find(
    { from: completion.time, to: sample.time },
    ({ invoke: { time } }) => time > completion.time && time < sample.time,
  );
  return nextOperation ? undefined : sample.time + sample.left;
}

function fromReply(process: string): Text {
  return text(
    `${process} timed the lease from the response, but the lease had already started by then. Read the clock before you send the request.`,
    `${process} 从收到响应才开始计时，可那时租约早已在倒计时了。应该在发出请求之前就记下时间。`,
  );
}

function fromRetry(process: string): Text {
  return text(
    `${process} timed the lease from its last retry, but an earlier attempt had acquired the lock. Start timing from the first attempt that received no response.`,
    `${process} 从最后一次尝试开始计时，可锁是更早那次就拿到的。应该从第一次没等到响应的请求算起。`,
  );
}
