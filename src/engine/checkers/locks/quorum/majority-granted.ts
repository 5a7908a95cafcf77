/**
 * Checks a quorum lock against the observed server states. A quorum lock must be granted by a majority of independent
 * servers.
 */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { type GroupedIndex, indexByGroup } from '../../../../common/run-model/interval-index.ts';
import { endOf, succeeded } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { pausedProcess } from '../../../../common/run-model/run-queries.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { formatInstant } from '../../../../common/text/run-times.ts';
import { text } from '../../../../common/text/text.ts';
import { blameOperation } from '../../core/blame.ts';
import { type CheckResult, type LockChecker, violated } from '../../core/check-result.ts';
import { checkExclusion } from '../exclusion/mutual-exclusion.ts';
import { checkLock } from '../granted-and-released.ts';
import { checkLockUnderFaults, type WaitLimits } from '../lock-under-faults.ts';
import { type Acquisition, acquisitionsOf, maxGrantLag, nextAcquire } from '../model/server-grants.ts';
import { checkLeftoverVotes } from './leftover-votes.ts';
import { asOneServer, quorumOf } from './majority-view.ts';
import { checkUnansweredVotes } from './unanswered-votes.ts';

/**
 * Checks a quorum lock on `servers`. First runs `check` using the leases granted by a majority of the servers. Then
 * verifies that a client held a majority whenever its `acquire` call returned successfully. Finally, verifies that no
 * client left keys behind.
 */
export function checkQuorum(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
  check: LockChecker = checkExclusion,
): CheckResult {
  const group = asOneServer(events, key, servers);
  const withoutQuorum = acquisitionsOf(group, key).find(lacksMajority);
  const result = checkLock(group, key, check);
  const run = runModelOf(events);
  if (result.outcome === 'violated' && result.operations.length > 1) {
    return { ...result, ...explainDataLoss(run, key, servers, result) };
  }
  if (withoutQuorum) return withoutMajority(run, key, servers, withoutQuorum);
  return result.outcome === 'violated' ? result : (checkLeftoverVotes(events, key, servers) ?? result);
}

/**
 * Checks a quorum lock under arbitrary faults. Two clients must not hold the lock at the same time. Unless the client
 * was paused, an `acquire` call must not report success after the lease has expired. A failed attempt must withdraw its
 * votes, including those whose responses were late.
 */
export function checkQuorumUnderFaults(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
  limits: WaitLimits,
): CheckResult {
  const group = asOneServer(events, key, servers);
  const result = checkLockUnderFaults(group, key, limits);
  const acquisitions = acquisitionsOf(group, key);
  const [blamed] = result.outcome === 'violated' ? result.operations : [];
  const ungranted = acquisitions.find(({ invoke, grant }) => invoke.op === blamed && grant === undefined);
  const run = runModelOf(events);
  if (result.outcome === 'violated') return ungranted ? withoutMajority(run, key, servers, ungranted) : result;
  const pausesOf = indexByGroup(group, pausedProcess, ({ time }) => time);
  const late = acquisitions.find((one) => isLate(pausesOf, one) || usedExpiredVotes(run, one, servers.length));
  return late ? withoutMajority(run, key, servers, late) : (checkUnansweredVotes(events, key, servers) ?? result);
}

/**
 * Maximum delay between a client deciding an operation's result and that result being recorded, in ns. A busy machine
 * can cause longer scheduling delays, but such runs are not checked (see `maxLag` in
 * `src/engine/scheduling/concurrency-limit.ts`).
 */
const maxReportLag = 200e6;

/**
 * Returns whether a client reported success after its lease had expired. Clients that were paused are exempt. A correct
 * client checks the elapsed time before reporting success, but recording the result can take up to `maxReportLag`.
 */
function isLate(pausesOf: GroupedIndex<string, HistoryEvent>, acquisition: Acquisition): boolean {
  const { grant, invoke, completion } = acquisition;
  if (grant === undefined || grant.leaseEnd + maxReportLag > completion.time) return false;
  return !pausesOf(invoke.process).find({ from: invoke.time, to: completion.time });
}

/**
 * Returns whether a quorum refused a client after its last majority had expired, and it still reported success. No pause
 * excuses that, because the client decided after those responses.
 */
function usedExpiredVotes(run: RunModel, { grant, invoke, completion }: Acquisition, servers: number): boolean {
  if (!grant?.gone || grant.gone.at >= completion.time) return false;
  const later = run
    .childrenOf(invoke.op)
    .filter((one) => one.from > grant.leaseEnd && succeeded(one) && endOf(one) < completion.time);
  const lastReplies = new Map(later.map((one) => [one.service, one.completion?.value]));
  return [...lastReplies.values()].filter((reply) => !reply).length >= quorumOf(servers);
}

/**
 * Returns whether the client lacked a majority when its `acquire` call returned. The majority may have expired or may
 * never have existed.
 */
function lacksMajority({ grant, completion }: Acquisition): boolean {
  return grant === undefined || grant.leaseEnd <= completion.time;
}

function withoutMajority(
  run: RunModel,
  key: string,
  servers: readonly string[],
  { invoke, completion }: Acquisition,
): CheckResult {
  const { process, op, time: from } = invoke;
  const { time: to } = completion;
  const votes = votesAt(run, key, servers, process, to).length;
  const [took, lease] = [to - from, Number(invoke.value) * 1e6];
  const contacted = new Set(run.childrenOf(op).flatMap(({ service }) => service ?? []));
  const quorum = quorumOf(servers.length);
  const few = text(
    `${process} proceeded without a quorum, which requires ${quorum} of ${servers.length} masters. Another client could acquire the lock at the same time.`,
    `${servers.length} 个节点至少要拿到 ${quorum} 票：少于这个数，别人也能同时拿到一样多的票。`,
  );
  const slow = text(
    `${process} took ${formatDuration(took)} to contact the masters, but the lease lasts only ${formatDuration(lease)}. The first keys expired before the last response arrived.`,
    `${process} 请求完所有节点花了 ${formatDuration(took)}，而租约只有 ${formatDuration(lease)}：最后一票到手时，最早的几票早已过期。`,
  );
  const isSlow = contacted.size >= quorum && took > lease;
  const sentence = text(
    `${process} believed it had acquired ${key}, but it held the lock on ${votes === 0 ? 'none' : `only ${votes}`} of the ${servers.length} masters.`,
    `${process} 以为自己拿到了 ${key}，其实 ${servers.length} 个节点里${votes === 0 ? '没有一个承认' : `只有 ${votes} 个承认`}。`,
  );
  return violated('without-majority', sentence, {
    cause: isSlow ? slow : votes < quorum ? few : undefined,
    ...blameOperation(run, op),
    interval: { from, to },
  });
}

/** Returns the servers where a process owned the key at the given time. The result takes observer lag into account. */
function votesAt(run: RunModel, key: string, servers: readonly string[], process: string, moment: number): string[] {
  const states = run.statesOf(key);
  const until = Math.min(moment + maxGrantLag, nextAcquire(run, process, moment)?.from ?? Infinity);
  return servers.filter((server) => {
    const reported = states.filter(({ service }) => service === server);
    const before = reported.findLast(({ time }) => time <= moment);
    const after = reported.find(({ time }) => time > moment && time <= until);
    // Redis can report an expiration well after the lease has ended.
    const isLive = before?.owner === process && (before.left === null || before.time + before.left > moment);
    return isLive || after?.owner === process;
  });
}

/** Explains an overlap in which a second client obtained a majority because a server had lost its data. */
function explainDataLoss(
  run: RunModel,
  key: string,
  servers: readonly string[],
  { operations }: CheckResult,
): Pick<CheckResult, 'cause'> {
  const [first, second] = operations.map((op) => run.operations.get(op));
  const loser = first?.process ?? '';
  for (const { target, from: time } of run.faultsOf('restart-empty')) {
    if (!servers.includes(target) || time < (first?.to ?? 0) || time > (second?.to ?? 0)) continue;
    if (run.statesOf(key).findLast((one) => one.service === target && one.time < time)?.owner !== loser) continue;
    const [at, other] = [formatInstant(time), second?.process ?? ''];
    return {
      cause: text(
        `${target} lost ${loser}'s key when it restarted at ${at.en}. That let ${other} reach a quorum too. Keep a restarted master from voting until all leases have expired.`,
        `${target} 在${at['zh-cn']}重启，丢失了给 ${loser} 投票的记录：加上它这一票，${other} 也凑出了多数派。节点重启后，要等最长的租约过期才能再投票。`,
      ),
    };
  }
  return {};
}
