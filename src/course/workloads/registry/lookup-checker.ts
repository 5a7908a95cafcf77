/**
 * Checks registry lookups and explains any failures. A lookup must never return a stale address, and it must succeed
 * when a quorum is available. Servers expose only committed data, so a read is stale if any server had reported a newer
 * address before it began. Each server reports its own role, so two can claim to be the leader.
 */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { endOf, lastCommandOf, succeeded } from '../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../common/text/duration.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { blameOperation } from '../../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../../engine/checkers/core/check-result.ts';
import { type Cluster, clusterOf, electionOf, type Lookup, lookupsOf } from './lookup-history.ts';
import { hasAddress, type Registry } from './registry.ts';

/** How long a client must wait for a response before it may give up, in nanoseconds. */
export const timeout = 500e6;
/** The time allowed for a client to reconnect after a fault. */
const recoveryNs = 10e9;

/**
 * @param mode Pass 'retried' if the workload repeats lookups until they succeed. A single lookup may then also fail after
 * any fault or a deregistration, or if it competes with another lookup of its client.
 */
export function checkLookups(events: readonly HistoryEvent[], registry: Registry, mode?: 'retried'): CheckResult {
  const lookups = lookupsOf(events, registry);
  const outdated = lookups.find((lookup) => lookup.outdated !== undefined);
  const run = runModelOf(events);
  if (outdated) return staleReadResult(run, outdated);
  const cluster = clusterOf(events);
  const lastByClient = new Map(lookups.map((lookup) => [lookup.client, lookup]));
  const lasting = lookups.find(
    (lookup) => lastByClient.get(lookup.client) === lookup && isPermanentFailure(cluster, lookup),
  );
  if (lasting) return permanentFailureResult(run, lasting);
  const isContended = ({ op, client, from, to }: Lookup): boolean =>
    lookups.some((other) => other.op !== op && other.client === client && other.from < to && other.to > from);
  const hasTried = ({ op, from, to }: Lookup): boolean =>
    to - from > timeout || new Set(run.childrenOf(op).map(({ name }) => name)).size < run.childrenOf(op).length;
  const isDisturbed = cluster.lastFault >= 0 || run.named('register').some(({ args }) => !hasAddress(args));
  const isExcused = (one: Lookup): boolean =>
    mode === 'retried' && (isDisturbed || (isContended(one) && hasTried(one)));
  const refusal = lookups.find(
    (lookup) =>
      lookup.address === undefined && !isExcused(lookup) && shouldHaveSucceeded(cluster, run, registry, lookup),
  );
  if (refusal) return refusalResult(run, registry, refusal);
  const known = lookups.filter(({ address }) => address !== undefined).length;
  if (known === 0)
    return inconclusive('nobody-answered', text('No lookup returned an address.', '没有客户端得到过地址。'));
  const election = electionSentence(events);
  const sentence = text(`There were no stale reads.${election.en}`, `没有读到旧地址。${election['zh-cn']}`);
  return passed('no-stale-read', sentence);
}

/**
 * Finds a lookup that gave up on a response that was merely slow.
 * @param limit How long the task requires the client to wait, in nanoseconds.
 */
export function findImpatientLookup(events: readonly HistoryEvent[], limit: number): CheckResult | undefined {
  const run = runModelOf(events);
  const lookup = run.named('lookup').find(({ completion, reply }) => completion && !hasAddress(reply));
  if (!lookup || run.faults.length === 0 || run.faults.some(({ kind }) => kind !== 'hold')) return undefined;
  const pending = run.childrenOf(lookup).find((one) => endOf(one) > endOf(lookup));
  const waited = endOf(lookup) - lookup.from;
  // A timer can fire slightly early.
  if (!pending || waited > 0.9 * limit) return undefined;
  const sentence = text(
    `${lookup.process} gave up on a healthy server after ${formatDuration(waited)}, but must wait at least ${formatDuration(limit)} for a response.`,
    `服务器是正常的，${lookup.process} 却只等了 ${formatDuration(waited)} 就放弃了。每个响应至少要等 ${formatDuration(limit)}。`,
  );
  return violated('needless-refusal', sentence, blameOperation(run, lookup.op, pending.op));
}

function staleReadResult(run: RunModel, lookup: Lookup): CheckResult {
  const { op, client, address = '', outdated = 0, to } = lookup;
  const sentence =
    outdated === 0
      ? text(
          `${client} returned '${address}', which was never registered.`,
          `${client} 返回了“${address}”，这个地址从未注册过。`,
        )
      : text(
          `${client} returned the stale address ${address} after payments had moved.`,
          `payments 已经迁移，${client} 却返回了旧地址 ${address}。`,
        );
  const last = lastCommandOf(run.operations, op);
  // If the lookup sent no commands, it must have used a cached address. Attribute the failure to the earlier read that
  // populated the cache.
  const source = last === op ? lastReadBefore(run, lookup) : last;
  return violated(outdated === 0 ? 'made-up-answer' : 'stale-read', sentence, {
    ...blameOperation(run, op, source),
    interval: { from: outdated, to },
  });
}

/**
 * Finds the command that originally fetched a cached address, and returns its operation ID. If no command is found,
 * returns the lookup's own ID.
 */
function lastReadBefore(run: RunModel, { op, client, from, address = '' }: Lookup): number {
  // Match only the host, because Consul returns the port in a separate field.
  const [host = ''] = address.split(':');
  const read = run.commands.findLast(
    (one) =>
      one.process === client && succeeded(one) && endOf(one) <= from && JSON.stringify(one.reply ?? '').includes(host),
  );
  return read?.op ?? op;
}

/**
 * Returns whether a lookup should have succeeded. Success is required when all of these conditions are met:
 * - No fault had affected the client, its server or the link between them.
 * - The server belonged to a majority that had a leader.
 * - No request had been pending for longer than `timeout` when the lookup ended.
 */
function shouldHaveSucceeded(
  cluster: Cluster,
  run: RunModel,
  { servers }: Registry,
  { op, client, server, from, to }: Lookup,
): boolean {
  // On a busy machine, a request can legitimately time out even if the server is healthy.
  const waited = run.childrenOf(op).some((one) => to - one.from > timeout && endOf(one) > to);
  const excused = [server, client, `${client}>${server}`].some((target) => cluster.firstFaultOn(target) <= to);
  const served = (time: number): boolean => serves(cluster, server, time);
  const together = servers.filter((one) => !cluster.faultAt(one, from) && !cluster.faultAt(one, to));
  const hasLeader = together.some(
    (one) => cluster.roleAt(one, from) === 'leader' && cluster.roleAt(one, to) === 'leader',
  );
  return !waited && !excused && served(from) && served(to) && hasLeader && together.length > servers.length / 2;
}

function refusalResult(run: RunModel, { registered }: Registry, { op, client, server, from, to }: Lookup): CheckResult {
  const sentence = text(
    `${client} returned no address for payments, although ${server} was part of the majority.`,
    `${client} 没有返回 payments 的地址，可 ${server} 明明在多数派那边。`,
  );
  const cause = text(
    `${client} gave up even though it could have read '${registered}' from ${server}. To the caller, 'unknown' is no better than an outage.`,
    `${registered} 在这台服务器上一直可读：这时还返回“未知”，和宕机没有区别。`,
  );
  return violated('needless-refusal', sentence, { cause, ...blameOperation(run, op), interval: { from, to } });
}

/** Returns whether a lookup failed long after the last fault, when its server had already recovered. */
function isPermanentFailure(cluster: Cluster, { address, server, from }: Lookup): boolean {
  if (address !== undefined) return false;
  const since = from - recoveryNs;
  const isFaultFree = cluster.lastFault <= since && !cluster.faultAt(server, from);
  return isFaultFree && [since, from].every((time) => serves(cluster, server, time));
}

function serves(cluster: Cluster, server: string, time: number): boolean {
  return ['leader', 'follower'].includes(cluster.roleAt(server, time) ?? '');
}

function permanentFailureResult(run: RunModel, { op, client, server, from, to }: Lookup): CheckResult {
  const last = lastCommandOf(run.operations, op);
  const cause = text(
    `${client} has stopped sending requests to ${server}.`,
    `${client} 已经不再向 ${server} 发请求了。`,
  );
  const sentence = text(
    `Long after the fault ended, ${client} still returned no address for payments.`,
    `故障早已恢复，${client} 却仍然没有返回 payments 的地址。`,
  );
  return violated('never-succeeded', sentence, {
    ...(last === op ? { cause } : {}),
    ...blameOperation(run, op, last),
    interval: { from: from - recoveryNs, to },
  });
}

function electionSentence(events: readonly HistoryEvent[]): Text {
  const election = electionOf(events);
  if (!election) return text('', '');
  const length = formatDuration(election.length);
  return text(
    ` The majority had no leader for ${length} before electing ${election.leader}.`,
    `多数派有 ${length} 没有 Leader，之后选出了 ${election.leader}。`,
  );
}
