/** Judges a lock that a majority of independent servers grants, by their own word. */

import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import type { CheckResult, LockChecker } from '../../core/check-result.ts';
import { type GroupedIndex, indexByGroup } from '../../core/interval-index.ts';
import { childrenOf, lastCommandOf, operationsOf, statesOf } from '../../core/operations.ts';
import { checkExclusion } from '../exclusion/mutual-exclusion.ts';
import { checkLock } from '../granted-and-released.ts';
import { checkLockUnderFaults, type WaitLimits } from '../lock-under-faults.ts';
import { type Acquisition, acquisitionsOf, maxGrantLag } from '../model/server-grants.ts';
import { checkLeftoverVotes } from './leftover-votes.ts';
import { asOneServer, quorumOf } from './majority-view.ts';

/**
 * Judges a lock on `servers`: first what `check` says of it, on leases as a majority gave them; then whether each client
 * that thought that it had the lock had a majority at that moment; then whether anybody left votes behind.
 */
export function checkQuorum(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
  check: LockChecker = checkExclusion,
): CheckResult {
  const group = asOneServer(events, key, servers);
  const eaten = acquisitionsOf(group, key).find(lacksMajority);
  const result = checkLock(group, key, check);
  if (result.outcome === 'violated' && result.operations.length > 1) {
    return { ...result, ...forgotten(events, key, servers, result) };
  }
  if (eaten) return withoutMajority(events, key, servers, eaten);
  return result.outcome === 'violated' ? result : (checkLeftoverVotes(events, key, servers) ?? result);
}

/**
 * The same of a lock of which nobody knows beforehand what will strike it: two at once, and a client that was told of a lock
 * when its majority was over, though nothing had kept the client itself from noticing. Votes that stay behind are not judged.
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
  const [accused] = result.outcome === 'violated' ? result.operations : [];
  const unfounded = acquisitions.find(({ invoke, grant }) => invoke.op === accused && grant === undefined);
  if (result.outcome === 'violated') return unfounded ? withoutMajority(events, key, servers, unfounded) : result;
  const pausesOf = indexByGroup(group, pausedProcess, ({ time }) => time);
  const late = acquisitions.find((acquisition) => isLate(pausesOf, acquisition));
  return late ? withoutMajority(events, key, servers, late) : result;
}

/**
 * A client is heard of so much later than it decided at the most, ns: where a process got its turn later than that, as on a busy
 * machine, the run is not judged (`maxLag` in `src/engine/scheduling/concurrency-limit.ts`).
 */
const maxReportLag = 200e6;

/**
 * A majority's lease was over when the client was told, and the client had not stood still. One that looks at the clock
 * decides before that, and is heard of in a moment.
 */
function isLate(pausesOf: GroupedIndex<string, HistoryEvent>, acquisition: Acquisition): boolean {
  const { grant, invoke, completion } = acquisition;
  if (grant === undefined || grant.leaseEnd + maxReportLag > completion.time) return false;
  return !pausesOf(invoke.process).find({ from: invoke.time, to: completion.time });
}

/** The process that an event pauses or resumes, if any. */
function pausedProcess(event: HistoryEvent): string | undefined {
  if (event.type === 'fault' && event.fault === 'freeze') return event.target;
  return event.type === 'life' && (event.phase === 'paused' || event.phase === 'resumed') ? event.of : undefined;
}

/** A majority never had the key for this client, or had it no longer when the client was told. */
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
  const asked = new Set(childrenOf(operations, op).flatMap(({ invoke }) => invoke.service ?? []));
  const quorum = quorumOf(servers.length);
  const few = text(
    `It takes ${quorum} of ${servers.length} masters: with fewer, another client can have as many at the same time.`,
    `${servers.length} 个节点至少要拿到 ${quorum} 票：少于这个数，别人也能同时拿到一样多的票。`,
  );
  const slow = text(
    `It took ${process} ${formatDuration(took)} to ask them all, and a lease lasts ${formatDuration(lease)}: the first votes had expired before the last one came.`,
    `${process} 问完所有节点花了 ${formatDuration(took)}，而租约只有 ${formatDuration(lease)}：最后一票到手时，最早的几票早已过期。`,
  );
  const isSlow = asked.size >= quorum && took > lease;
  return {
    outcome: 'violated',
    name: 'without-majority',
    sentence: text(
      `${process} thought that it had ${key}, when ${votes} of ${servers.length} masters agreed.`,
      `${process} 以为自己拿到了 ${key}，其实 ${servers.length} 个节点里${votes === 0 ? '没有一个承认' : `只有 ${votes} 个承认`}。`,
    ),
    ...(isSlow ? { cause: slow } : votes < quorum ? { cause: few } : {}),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
    interval: { from, to },
  };
}

/** The servers that had the key for a process at a moment. What they had given it before that may be heard after it. */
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
    const told = states.filter(({ service }) => service === server);
    const before = told.findLast(({ time }) => time <= moment);
    const after = told.find(({ time }) => time > moment && time <= until);
    return before?.owner === process || after?.owner === process;
  });
}

/** A vote that was lost with a server's data, where that made room for a second majority. */
function forgotten(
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
        `${target} restarted empty at ${at} and forgot that it had voted for ${loser}: its second vote gave ${other} a majority as well. No client can see that. A master that restarts has to stay away for as long as the longest lease.`,
        `${target} 在 ${at} 重启，数据没了，忘了自己投过票给 ${loser}：加上它这一票，${other} 也凑出了多数派。客户端看不出这件事；节点重启之后，要停够最长的那份租约再回来。`,
      ),
    };
  }
  return {};
}
