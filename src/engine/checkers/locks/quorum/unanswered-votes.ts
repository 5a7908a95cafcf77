import { formatDuration } from '../../../../common/protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { text } from '../../../../common/protocol/text.ts';
import { faultIntervalsOf } from '../../../../common/run-model/fault-intervals.ts';
import { activeFaults, operationsByProcess, statesByService } from '../../../../common/run-model/history-indexes.ts';
import { memoized } from '../../../../common/run-model/interval-index.ts';
import { childrenOf, observerLag, operationsOf, statesOf } from '../../../../common/run-model/operations.ts';
import { blame } from '../../core/blame.ts';
import type { CheckResult } from '../../core/check-result.ts';

/**
 * Checks that a failed attempt withdraws the votes whose responses were late. Applies only if every fault merely delayed
 * responses, because any other fault can stop a withdrawal from reaching its master.
 */
export function checkUnansweredVotes(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
): CheckResult | undefined {
  if (events.some((one) => one.type === 'fault' && !/^(hold|stop|clock-)/.test(one.fault))) return undefined;
  const operations = operationsOf(events);
  const acquiresOf = operationsByProcess(operations, 'acquire', key);
  const statesAt = statesByService(events, key);
  const faultAt = activeFaults(events);
  const faultsOf = memoized((process: string) => faultIntervalsOf(events, process));
  /** Returns the state that ended a vote. */
  const endOf = (vote: ServerState): ServerState | undefined =>
    statesAt(vote.service).find({ from: vote.time }, ({ time, value }) => time > vote.time && value !== vote.value);
  for (const vote of statesOf(events, key)) {
    const { owner: process, service, time, value } = vote;
    if (!process || vote.cause !== 'set' || faultAt(`${process}>${service}`, time)?.fault !== 'hold') continue;
    const acquire = acquiresOf(process).findLast({ to: time });
    const expired = endOf(vote);
    if (!acquire || expired?.cause !== 'expired') continue;
    const { invoke, completion } = acquire;
    const sent = childrenOf(operations, invoke.op).filter((one) => one.invoke.service === service);
    // A driver that closed its connection may have been unable to open another one.
    if (sent.some((one) => one.completion?.type !== 'ok')) continue;
    // An attempt has failed once the client refuses the request or withdraws the same vote from another master.
    const withdrawals = servers.flatMap((other) => {
      const same = statesAt(other).find({ from: invoke.time, to: expired.time }, (one) => one.value === value);
      const end = same && endOf(same);
      return end?.cause === 'del' && end.time > time ? end.time : [];
    });
    const failed = Math.min(...withdrawals, completion && completion.type !== 'ok' ? completion.time : Infinity);
    const from = Math.max(failed, ...faultsOf(process).flatMap((one) => (one.from < expired.time ? one.to : [])));
    const due = from + observerLag;
    const mayBeInUse = acquiresOf(process).find(
      { from: invoke.time, to: due },
      (one) => one.completion?.type === 'ok' && one.completion.time < due,
    );
    if (expired.time <= due || mayBeInUse) continue;
    const length = formatDuration(expired.time - failed);
    return {
      outcome: 'violated',
      name: 'votes-left-by-refusal',
      sentence: text(
        `${process}'s attempt to acquire ${key} failed, but its key remained on ${service} for ${length}, until it expired.`,
        `${process} 这次没有拿到 ${key}，它的票却在 ${service} 上留了 ${length}，直到过期。`,
      ),
      cause: text(
        `${service} granted the lock, but its response was late. After a failed attempt, send the release to every master, including those that did not respond.`,
        `${service} 投了票，只是响应来晚了。尝试失败后，要向所有节点发送释放命令，包括没有响应的节点。`,
      ),
      operations: [invoke.op],
      ...blame(operations, sent.findLast((one) => one.invoke.time <= time)?.invoke.op ?? invoke.op),
      interval: { from: failed, to: expired.time },
    };
  }
  return undefined;
}
