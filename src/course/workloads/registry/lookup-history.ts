/** Reads the history of a registry lab: the servers' addresses and roles, and the response to each lookup. */

import type { Fault, HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import { activeFaults, type FaultAt, statesByService } from '../../../common/run-model/history-indexes.ts';
import { type Operation, statesOf } from '../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { clientOf, hasAddress, type Registry, roleKey } from './registry.ts';

/** A completed lookup. */
export interface Lookup {
  readonly operation: Operation;
  readonly op: number;
  readonly client: string;
  readonly server: string;
  /** Start time in nanoseconds since the run began. */
  readonly from: number;
  readonly to: number;
  /** The returned address, or undefined if the lookup returned 'unknown' or threw. */
  readonly address: string | undefined;
  /**
   * The time at which a stale address was replaced, in nanoseconds. It is 0 if the address was never registered, and
   * undefined if the result was not stale.
   */
  readonly outdated: number | undefined;
}

/** Returns all completed lookups of payments, ordered by start time. */
export function lookupsOf(events: readonly HistoryEvent[], registry: Omit<Registry, 'hasSessions'>): Lookup[] {
  const model = runModelOf(events);
  const replacedAt = new Map(
    addressesOf(model, registry).map(({ value }, i, all) => [value, all[i + 1]?.time ?? Infinity]),
  );
  return model.named('lookup').flatMap((operation) => {
    const { op, process: client, from, completion, args } = operation;
    if (!completion || (Object(args).service ?? 'payments') !== 'payments') return [];
    const address = completion.type === 'ok' && hasAddress(completion.value) ? completion.value.address : undefined;
    const since = address === undefined ? Infinity : (replacedAt.get(address) ?? 0);
    const outdated = since < from ? since : undefined;
    const server = registry.servers.find((one) => clientOf(one) === client) ?? '';
    return { operation, op, client, server, from, to: completion.time, address, outdated };
  });
}

/**
 * Returns the first report of each address, in order. Servers report only committed values, so an address counts as
 * replaced as soon as any server reports the next one.
 */
export function addressesOf(run: RunModel, { servers, registered }: Omit<Registry, 'hasSessions'>): ServerState[] {
  const reports = run.statesOf(registered).filter(({ service, value }) => value && servers.includes(service));
  return [...Map.groupBy(reports, ({ value }) => value).values()].flatMap(([first]) => first ?? []);
}

/** The history of server roles and faults during a run. All times are in nanoseconds. */
export interface Cluster {
  /** Returns the role that a server had last reported at `time`. */
  roleAt(server: string, time: number): string | undefined;
  readonly faultAt: FaultAt;
  /** Returns the time of the target's first fault, or Infinity if it had none. */
  firstFaultOn(target: string): number;
  /** Time of the most recent fault event (start or end), or -Infinity if the run had no faults. */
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

/**
 * Returns the new leader and the election duration in nanoseconds. The duration is measured from the moment the old
 * leader was isolated. Returns undefined if no leader was isolated or no new leader was elected.
 */
export function electionOf(
  events: readonly HistoryEvent[],
): { readonly leader: string; readonly length: number } | undefined {
  const { roleAt } = clusterOf(events);
  const { faults } = runModelOf(events);
  const cut = faults.find(({ kind, target, from }) => kind === 'cut' && roleAt(target, from) === 'leader')?.begin;
  const next = cut && leaderAfter(events, cut);
  return cut && next && { leader: next.service, length: next.time - cut.time };
}

/** Finds the first report of a leader other than the server that a partition isolated. */
export function leaderAfter(events: readonly HistoryEvent[], { target, time }: Fault): ServerState | undefined {
  return statesOf(events, roleKey).find((one) => one.value === 'leader' && one.service !== target && one.time > time);
}
