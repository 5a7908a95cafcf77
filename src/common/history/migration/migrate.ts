/**
 * Brings a stored history up to date. Earlier versions omitted facts that are now recorded, so these are inferred here,
 * and all other code relies on them. A history that already has them is returned unchanged.
 */
import type { History, HistoryEvent, Invoke, RunHeader, Verdict } from '../../protocol/history.ts';
import { withConnections } from './connections.ts';
import { withFaultedCommands } from './faulted-commands.ts';

export function migrate({ header, events }: History): History {
  return { header: withLinks(header), events: migrateEvents(events) };
}

/** @param events sorted by time */
export function migrateEvents(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const isOld = events.some((event) => 'op' in event && event.parent !== undefined && event.request === undefined);
  if (!isOld) return events;
  const migrated = withFaultedCommands(withConnections(withRequestsAndServers(events)));
  return migrated.map((event) => (event.type === 'verdict' ? withName(event, events) : event));
}

/** Before links were listed, each process had one to each server. */
function withLinks(header: RunHeader): RunHeader {
  const { processes, services, links } = header;
  return { ...header, links: links ?? processes.flatMap((process) => services.map(({ id }) => `${process}>${id}`)) };
}

/** The first histories named a command's server only in its operation, such as 'redis.set'. */
function withRequestsAndServers(events: readonly HistoryEvent[]): HistoryEvent[] {
  const requests = new Map<number, number>();
  return events.map((event) => {
    if (!('op' in event) || event.parent === undefined) return event;
    const { op, parent, operation, service = /^\w+(?=\.)/.exec(operation)?.[0] } = event;
    const request = requests.get(parent) ?? parent;
    requests.set(op, request);
    return { ...event, request, ...(service !== undefined && { service }) };
  });
}

/** The first verdicts had no name. Only that of a stale write is needed: it cites a write that the store accepted. */
function withName(verdict: Verdict, events: readonly HistoryEvent[]): Verdict {
  if (verdict.name !== undefined || verdict.outcome !== 'violated') return verdict;
  const cited = events.find((one): one is Invoke => one.type === 'invoke' && one.op === verdict.operations.at(-1));
  const isStored = (event: HistoryEvent): boolean =>
    event.type === 'state' && event.value?.includes(JSON.stringify(cited?.value)) === true;
  return cited?.operation === 'write' && events.some(isStored) ? { ...verdict, name: 'stale-write' } : verdict;
}
