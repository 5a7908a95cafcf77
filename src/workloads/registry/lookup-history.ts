/** Reads the history of a registry lab: the servers' addresses and roles, and the response to each lookup. */
import { activeFaults, type FaultAt, statesByService } from '../../checkers/core/history-indexes.ts';
import { type Operation, operationsOf, statesOf } from '../../checkers/core/operations.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { clientOf, hasAddress, type Registry, roleKey } from './registry.ts';

/** A lookup that is over. */
export interface Lookup {
  readonly operation: Operation;
  readonly op: number;
  readonly client: string;
  readonly server: string;
  /** ns of the run */
  readonly from: number;
  readonly to: number;
  /** undefined: it was said, or thrown, that nobody knows. */
  readonly address: string | undefined;
  /** Since when another address had been registered when it was asked for, ns; undefined: it was right. */
  readonly outdated: number | undefined;
}

/** All lookups that are over, in the order in which they began. */
export function lookupsOf(
  events: readonly HistoryEvent[],
  { servers, registered }: Omit<Registry, 'hasSessions'>,
): Lookup[] {
  const replacedAt = replacementTimes(statesOf(events, registered));
  return [...operationsOf(events).values()].flatMap((operation) => {
    const { invoke, completion } = operation;
    if (invoke.operation !== 'lookup' || !completion) return [];
    const { op, process: client, time: from } = invoke;
    const address = completion.type === 'ok' && hasAddress(completion.value) ? completion.value.address : undefined;
    const since = address === undefined ? undefined : replacedAt(address);
    const outdated = since !== undefined && since < from ? since : undefined;
    const server = servers.find((one) => clientOf(one) === client) ?? '';
    return { operation, op, client, server, from, to: completion.time, address, outdated };
  });
}

/**
 * Finds when an address was replaced: the first report, by any server, of another address that followed it on one server.
 * Servers report only committed values. The result is 0 for an address that was never registered.
 */
function replacementTimes(states: readonly ServerState[]): (address: string) => number | undefined {
  const firstReport = new Map<string, number>();
  for (const { value, time } of states) if (value && !firstReport.has(value)) firstReport.set(value, time);
  const reportedAt = (address: string): number => firstReport.get(address) ?? 0;
  const replaced = new Map<string, number>();
  // Of each server's later addresses, the two reported first are enough: at least one differs from any given address.
  const successors = new Map<string, readonly string[]>();
  for (const { service, value } of states.toReversed()) {
    if (!value) continue;
    const others = (successors.get(service) ?? []).filter((address) => address !== value);
    if (others[0])
      replaced.set(value, Math.min(reportedAt(others[0]), replaced.get(value) ?? Number.POSITIVE_INFINITY));
    successors.set(service, [...others, value].sort((a, b) => reportedAt(a) - reportedAt(b)).slice(0, 2));
  }
  return (address) => (firstReport.has(address) ? replaced.get(address) : 0);
}

/** The servers' roles and the faults over the course of a run. Times are in ns. */
export interface Cluster {
  /** The role that a server last reported for itself. */
  roleAt(server: string, time: number): string | undefined;
  readonly faultAt: FaultAt;
  /** Infinity if the target never had a fault. */
  firstFaultOn(target: string): number;
  /** The last time that a fault began or ended; -Infinity if there was none. */
  readonly lastFault: number;
}

export function clusterOf(events: readonly HistoryEvent[]): Cluster {
  const rolesOf = statesByService(events, roleKey);
  const faults = events.filter((event) => event.type === 'fault');
  const byTarget = Map.groupBy(faults, ({ target }) => target);
  return {
    roleAt: (server, time) => rolesOf(server).findLast({ to: time })?.value ?? undefined,
    faultAt: activeFaults(events),
    firstFaultOn: (target) => byTarget.get(target)?.[0]?.time ?? Number.POSITIVE_INFINITY,
    lastFault: faults.at(-1)?.time ?? Number.NEGATIVE_INFINITY,
  };
}

/** How long the others had no leader after the leader was cut off, ns; undefined: it was not, or they have none. */
export function electionOf(
  events: readonly HistoryEvent[],
): { readonly leader: string; readonly length: number } | undefined {
  const { roleAt } = clusterOf(events);
  for (const cut of events) {
    if (cut.type !== 'fault' || cut.fault !== 'cut' || cut.phase !== 'begin') continue;
    if (roleAt(cut.target, cut.time) !== 'leader') continue;
    const isNew = (state: ServerState): boolean =>
      state.value === 'leader' && state.service !== cut.target && state.time > cut.time;
    const next = statesOf(events, roleKey).find(isNew);
    return next && { leader: next.service, length: next.time - cut.time };
  }
  return undefined;
}
