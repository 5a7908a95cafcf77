/** Reconstructs database lock waits from the observed server states. */
import type { HistoryEvent } from '../../../common/protocol/history.ts';

/** A session that waited for a lock. */
export interface Wait {
  readonly process: string;
  readonly service: string;
  /** The locked resource, such as 'accounts/ann'. */
  readonly target: string;
  /** The processes and prepared transactions (by GID) that held the lock. */
  readonly behind: readonly string[];
  /** Times in ns since the start of the run. `to` is the end of the history if the wait never ended. */
  readonly from: number;
  readonly to: number;
  /** False if the session was still waiting in the server's final state. */
  readonly over: boolean;
}

interface ReportedWait {
  readonly pid: number;
  readonly for: string;
  readonly blockedBy: readonly { readonly name?: string; readonly prepared?: string }[];
}

/** Returns all lock waits that the servers reported, ordered by start time. */
export function waitsOf(events: readonly HistoryEvent[]): Wait[] {
  const waits: Wait[] = [];
  const open = new Map<string, Omit<Wait, 'behind' | 'to' | 'over'> & { readonly behind: Set<string> }>();
  const end = (id: string, to: number, over: boolean): void => {
    const wait = open.get(id);
    open.delete(id);
    if (wait) waits.push({ ...wait, behind: [...wait.behind], to, over });
  };
  for (const event of events) {
    if (event.type !== 'state' || !event.key.startsWith('waiting/')) continue;
    const { service, key, time } = event;
    const process = key.slice('waiting/'.length);
    const reported = JSON.parse(event.value ?? '[]') as ReportedWait[];
    const prefix = `${service} ${process} `;
    const now = new Set(reported.map(({ pid, for: target }) => `${prefix}${pid} ${target}`));
    for (const id of [...open.keys()]) if (id.startsWith(prefix) && !now.has(id)) end(id, time, true);
    for (const { pid, for: target, blockedBy } of reported) {
      const id = `${prefix}${pid} ${target}`;
      const before = open.get(id);
      const behind = before?.behind ?? new Set<string>();
      for (const blocker of blockedBy.flatMap(({ name, prepared }) => prepared ?? name ?? [])) behind.add(blocker);
      // The reported start time applies only to the process's longest wait, so use it only when there is a single wait.
      const from = before?.from ?? (reported.length === 1 ? (event.since ?? time) : time);
      open.set(id, { process, service, target, behind, from });
    }
  }
  for (const id of [...open.keys()]) end(id, events.at(-1)?.time ?? 0, false);
  return waits.sort((a, b) => a.from - b.from);
}

export function longestWait(waits: readonly Wait[]): Wait | undefined {
  return waits.toSorted((a, b) => b.to - b.from - (a.to - a.from))[0];
}
