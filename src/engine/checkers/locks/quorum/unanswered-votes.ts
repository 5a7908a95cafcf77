import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { faultIntervalsOf } from '../../../../common/run-model/fault-intervals.ts';
import { activeFaults, operationsByProcess, statesByService } from '../../../../common/run-model/history-indexes.ts';
import { memoized } from '../../../../common/run-model/interval-index.ts';
import { endOf, observerLag, succeeded } from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { text } from '../../../../common/text/text.ts';
import { blameOperation } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';

/**
 * Checks that a failed attempt withdraws the votes whose responses were late. Applies only if every fault merely delayed
 * responses, because any other fault can stop a withdrawal from reaching its master.
 */
export function checkUnansweredVotes(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
): CheckResult | undefined {
  const run = runModelOf(events);
  if (run.faults.some(({ kind }) => !/^(hold|stop|clock-)/.test(kind))) return undefined;
  const acquiresOf = operationsByProcess(run.operations, 'acquire', key);
  const statesAt = statesByService(events, key);
  const faultAt = activeFaults(events);
  const faultsOf = memoized((process: string) => faultIntervalsOf(events, process));
  /** Returns the state that ended a vote. */
  const removalOf = (vote: ServerState): ServerState | undefined =>
    statesAt(vote.service).find({ from: vote.time }, ({ time, value }) => time > vote.time && value !== vote.value);
  for (const vote of run.statesOf(key)) {
    const { owner: process, service, time, value } = vote;
    if (!process || vote.cause !== 'set' || faultAt(`${process}>${service}`, time)?.fault !== 'hold') continue;
    const acquire = acquiresOf(process).findLast({ to: time });
    const expired = removalOf(vote);
    if (!acquire || expired?.cause !== 'expired') continue;
    const { invoke, completion } = acquire;
    const sent = run.childrenOf(invoke.op).filter((one) => one.service === service);
    // A driver that closed its connection may have been unable to open another one.
    if (sent.some((one) => one.completion?.type !== 'ok')) continue;
    // An attempt has failed once the client refuses the request or withdraws the same vote from another master.
    const withdrawals = servers.flatMap((other) => {
      const same = statesAt(other).find({ from: invoke.time, to: expired.time }, (one) => one.value === value);
      const end = same && removalOf(same);
      return end?.cause === 'del' && end.time > time ? end.time : [];
    });
    const failed = Math.min(...withdrawals, completion && completion.type !== 'ok' ? completion.time : Infinity);
    const from = Math.max(failed, ...faultsOf(process).flatMap((one) => (one.from < expired.time ? one.to : [])));
    const due = from + observerLag;
    const mayBeInUse = acquiresOf(process).find(
      { from: invoke.time, to: due },
      (one) => succeeded(one) && endOf(one) < due,
    );
    if (expired.time <= due || mayBeInUse) continue;
    const length = formatDuration(expired.time - failed);
    const sentence = text(
      `${process}'s attempt to acquire ${key} failed, but its key remained on ${service} for ${length}, until it expired.`,
      `${process} 这次没有拿到 ${key}，它的票却在 ${service} 上留了 ${length}，直到过期。`,
    );
    const cause = text(
      `${service} granted the lock, but its response was late. After a failed attempt, send the release to every master, including those that did not respond.`,
      `${service} 投了票，只是响应来晚了。尝试失败后，要向所有节点发送释放命令，包括没有响应的节点。`,
    );
    return violated('votes-left-by-refusal', sentence, {
      cause,
      ...blameOperation(run, invoke.op, sent.findLast((one) => one.from <= time)?.op ?? invoke.op),
      interval: { from: failed, to: expired.time },
    });
  }
  return undefined;
}
