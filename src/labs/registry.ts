/**
 * A registry on several servers that are one, as labs about partitions use it, and how their history is read: what the
 * servers had, and what each lookup was answered with.
 */
import { type Operation, operationsOf, statesOf } from '../checkers/operations.ts';
import type { HistoryEvent, ServerState } from '../protocol/history.ts';

export interface Registry {
  /** Ids of its servers: 'zookeeper-1'. Each has a client: 'client-1'. */
  readonly servers: readonly string[];
  /** The key under which a server tells where `payments` is. */
  readonly registered: string;
  /** Clients have sessions, and a server hangs up on all of them when it has no leader. */
  readonly hasSessions: boolean;
}

/** What a server takes itself for is told under this key. */
export const standing = 'standing';

/** The client that asks a server. */
export function clientOf(server: string): string {
  return server.replace(/^[a-z]+/, 'client');
}

/** Whether a reply names an address. */
export function isAnswer(reply: unknown): reply is { readonly address: string } {
  return typeof (reply as { address?: unknown } | null)?.address === 'string';
}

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
  const addresses = new Addresses(statesOf(events, registered));
  return [...operationsOf(events).values()].flatMap((operation) => {
    const { invoke, completion } = operation;
    if (invoke.operation !== 'lookup' || !completion) return [];
    const { op, process: client, time: from } = invoke;
    const address = completion.type === 'ok' && isAnswer(completion.value) ? completion.value.address : undefined;
    const since = address === undefined ? undefined : addresses.replaced(address);
    const outdated = since !== undefined && since < from ? since : undefined;
    const server = servers.find((one) => clientOf(one) === client) ?? '';
    return { operation, op, client, server, from, to: completion.time, address, outdated };
  });
}

/** What was registered, by the servers' word. */
class Addresses {
  /** When the first server has told of it. A server has what is committed, and nothing else. */
  readonly #told = new Map<string, number>();
  /** By address, those that one and the same server has had after it. */
  readonly #later = new Map<string, Set<string>>();

  constructor(states: readonly ServerState[]) {
    const had = new Map<string, string[]>();
    for (const { service, value, time } of states) {
      if (!value) continue;
      if (!this.#told.has(value)) this.#told.set(value, time);
      const before = had.get(service) ?? [];
      for (const address of before) if (address !== value) this.#after(address).add(value);
      had.set(service, [...before, value]);
    }
  }

  /** Since when another was registered in its place, at the latest; from the beginning, if it never was. */
  replaced(address: string): number | undefined {
    if (!this.#told.has(address)) return 0;
    const since = [...this.#after(address)].map((later) => this.#told.get(later) ?? Number.POSITIVE_INFINITY);
    return since.length > 0 ? Math.min(...since) : undefined;
  }

  #after(address: string): Set<string> {
    const later = this.#later.get(address) ?? new Set();
    this.#later.set(address, later);
    return later;
  }
}

/** What a server took itself for at a moment. */
export function roleAt(events: readonly HistoryEvent[], server: string, time: number): string | undefined {
  const told = statesOf(events, standing).findLast((state) => state.service === server && state.time <= time);
  return told?.value ?? undefined;
}

/** The fault that struck a server last before a moment, while it lasts. */
export function struckAt(events: readonly HistoryEvent[], server: string, time: number): HistoryEvent | undefined {
  const under = new Map<number, HistoryEvent>();
  for (const event of events) {
    if (event.time > time) break;
    if (event.type !== 'fault' || event.target !== server) continue;
    if (event.phase === 'begin') under.set(event.id, event);
    else under.delete(event.id);
  }
  return [...under.values()].at(-1);
}

/** How long the others had no leader after the leader was cut off, ns; undefined: it was not, or they have none. */
export function electionOf(
  events: readonly HistoryEvent[],
): { readonly leader: string; readonly length: number } | undefined {
  for (const cut of events) {
    if (cut.type !== 'fault' || cut.fault !== 'cut' || cut.phase !== 'begin') continue;
    if (roleAt(events, cut.target, cut.time) !== 'leader') continue;
    const isNew = (state: ServerState): boolean =>
      state.value === 'leader' && state.service !== cut.target && state.time > cut.time;
    const next = statesOf(events, standing).find(isNew);
    return next && { leader: next.service, length: next.time - cut.time };
  }
  return undefined;
}
