/**
 * Checks a quorum lock against the observed server states. A quorum lock must be granted by a majority of independent
 * servers.
 */

import { formatDuration } from '../../../../common/protocol/duration.ts';
import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { text } from '../../../../common/protocol/text.ts';
import { type GroupedIndex, indexByGroup } from '../../../../common/run-model/interval-index.ts';
import {
  childrenOf,
  lastCommandOf,
  type Operations,
  operationsOf,
  statesOf,
} from '../../../../common/run-model/operations.ts';
import { blame } from '../../core/blame.ts';
import type { CheckResult, LockChecker } from '../../core/check-result.ts';
import { checkExclusion } from '../exclusion/mutual-exclusion.ts';
import { checkLock } from '../granted-and-released.ts';
import { checkLockUnderFaults, type WaitLimits } from '../lock-under-faults.ts';
import { type Acquisition, acquisitionsOf, maxGrantLag } from '../model/server-grants.ts';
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
  if (result.outcome === 'violated' && result.operations.length > 1) {
    return { ...result, ...explainDataLoss(events, key, servers, result) };
  }
  if (withoutQuorum) return withoutMajority(events, key, servers, withoutQuorum);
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
  if (result.outcome === 'violated') return ungranted ? withoutMajority(events, key, servers, ungranted) : result;
  const pausesOf = indexByGroup(group, pausedProcess, ({ time }) => time);
  const operations = operationsOf(events);
  const late = acquisitions.find((one) => isLate(pausesOf, one) || usedExpiredVotes(operations, one, servers.length));
  return late ? withoutMajority(events, key, servers, late) : (checkUnansweredVotes(events, key, servers) ?? result);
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
function usedExpiredVotes(
  operations: Operations,
  { grant, invoke, completion }: Acquisition,
  servers: number,
): boolean {
  if (!grant?.gone || grant.gone.at >= completion.time) return false;
  const later = childrenOf(operations, invoke.op).filter(
    (one) => one.invoke.time > grant.leaseEnd && one.completion?.type === 'ok' && one.completion.time < completion.time,
  );
  const lastReplies = new Map(later.map((one) => [one.invoke.service, one.completion?.value]));
  return [...lastReplies.values()].filter((reply) => !reply).length >= quorumOf(servers);
}

/** Returns the process that an event pauses or resumes, if any. */
function pausedProcess(event: HistoryEvent): string | undefined {
  if (event.type === 'fault' && event.fault === 'freeze') return event.target;
  return event.type === 'life' && (event.phase === 'paused' || event.phase === 'resumed') ? event.of : undefined;
}

/**
 * Returns whether the client lacked a majority when its `acquire` call returned. The majority may have expired or may
 * never have existed.
 */
function lacksMajority({ grant, completion }: Acquisition): boolean {
  return grant === undefined || grant.leaseEnd <= completion.time;
}

function withoutMajority(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
  { invoke, completion }: Acquisition,
): CheckResult {
  const { process, op, time: from } = invoke;
  const { time: to } = completion;
  const operations = operationsOf(events);
  const votes = votesAt(events, key, servers, process, to).length;
  const [took, lease] = [to - from, Number(invoke.value) * 1e6];
  const contacted = new Set(childrenOf(operations, op).flatMap(({ invoke }) => invoke.service ?? []));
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
  return {
    outcome: 'violated',
    name: 'without-majority',
    sentence: text(
      `${process} believed it had acquired ${key}, but it held the lock on ${votes === 0 ? 'none' : `only ${votes}`} of the ${servers.length} masters.`,
      `${process} 以为自己拿到了 ${key}，其实 ${servers.length} 个节点里${votes === 0 ? '没有一个承认' : `只有 ${votes} 个承认`}。`,
    ),
    ...(isSlow ? { cause: slow } : votes < quorum ? { cause: few } : {}),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
    interval: { from, to },
  };
}

/** Returns the servers where a process owned the key at the given time. The result takes observer lag into account. */
function votesAt(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
  process: string,
  moment: number,
): string[] {
  const states = statesOf(events, key);
  const next = events.find(
    (event) =>
      event.type === 'invoke' && event.operation === 'acquire' && event.process === process && event.time > moment,
  );
  const until = Math.min(moment + maxGrantLag, next?.time ?? Number.POSITIVE_INFINITY);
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
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
  { operations }: CheckResult,
): Pick<CheckResult, 'cause'> {
  const all = operationsOf(events);
  const [first, second] = operations.map((op) => all.get(op));
  const between = [first?.completion?.time ?? 0, second?.completion?.time ?? 0] as const;
  const loser = first?.invoke.process ?? '';
  const owners = new Map<string, string | null>();
  for (const event of events) {
    if (event.type === 'state' && event.key === key) owners.set(event.service, event.owner);
    if (event.type !== 'fault' || event.fault !== 'restart-empty' || event.phase !== 'begin') continue;
    const { target, time } = event;
    const had = servers.includes(target) && owners.get(target) === loser;
    if (!had || time < between[0] || time > between[1]) continue;
    const [at, other] = [formatDuration(time), second?.invoke.process ?? ''];
    return {
      cause: text(
        `${target} lost ${loser}'s key when it restarted at ${at}. That let ${other} reach a quorum too. Keep a restarted master from voting until all leases have expired.`,
        `${target} 在 ${at} 重启，丢失了给 ${loser} 投票的记录：加上它这一票，${other} 也凑出了多数派。节点重启后，要等最长的租约过期才能再投票。`,
      ),
    };
  }
  return {};
}
