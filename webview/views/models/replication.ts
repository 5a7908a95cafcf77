/** Derives replication roles, replica lag and promotions from a history. */

import { parseRow } from '../../../src/common/run-model/json-rows.ts';
import type { RunModel } from '../../model/run-model.ts';
import { covers } from '../../model/state-at-time.ts';

/** A server's most recently reported replication state. */
export interface MemberState {
  readonly service: string;
  readonly role: 'primary' | 'replica';
  /** The replication offset: bytes sent by a primary, or received by a replica. */
  readonly offset: number;
  /** Whether the server is down, in which case this is its last known state. */
  readonly isDown: boolean;
  /** Whether the server is partitioned from the other servers. */
  readonly isCut: boolean;
  /** When the server was promoted, in nanoseconds, or undefined if it was not. */
  readonly promoted: number | undefined;
  /**
   * Replication lag in bytes, measured against the primary's last reported offset. Undefined if this server is a
   * primary, or if the primary's offset is not known yet.
   */
  readonly behind: number | undefined;
}

/** Returns the servers that have reported replication state by `t` nanoseconds, in the lab's order. */
export function membersAt(model: RunModel, t: number): MemberState[] {
  if (model.services.length < 2) return [];
  const reports = new Map<string, Pick<MemberState, 'role' | 'offset'>>();
  for (const event of model.statesOf('replication')) {
    if (event.time > t || event.value === null) continue;
    const { role, offset } = parseRow(event.value) ?? {};
    const isRole = role === 'primary' || role === 'replica';
    if (isRole && typeof offset === 'number') reports.set(event.service, { role, offset });
  }
  const faults = model.faults.filter((fault) => covers(fault, t));
  const under = (service: string, ...kinds: string[]) =>
    faults.find(({ target, kind }) => target === service && kinds.includes(kind));
  const sent = [...reports].find(([service, { role }]) => role === 'primary' && !under(service, 'promote'))?.[1].offset;
  return model.services.flatMap(({ service }): MemberState[] => {
    const report = reports.get(service);
    if (!report) return [];
    const promoted = under(service, 'promote')?.from;
    return [
      {
        service,
        ...report,
        // The server reports its new role only at the next sample.
        role: promoted === undefined ? report.role : 'primary',
        isDown: under(service, 'kill', 'restart', 'restart-empty') !== undefined,
        isCut: under(service, 'cut') !== undefined,
        promoted,
        behind: report.role === 'replica' && sent !== undefined ? Math.max(0, sent - report.offset) : undefined,
      },
    ];
  });
}
