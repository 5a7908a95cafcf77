/** Servers of which one leads, as a history tells them: who, how far the others are behind, and who was promoted. */

import { parseRow } from '../../model/json-rows.ts';
import type { RunModel } from '../../model/run-model.ts';
import { covers } from '../../model/state-at-time.ts';

/** What a server says of its replication, at its latest word. */
export interface MemberState {
  readonly service: string;
  readonly role: 'primary' | 'replica';
  /** Bytes of changes that it has sent, or taken in. */
  readonly offset: number;
  /** It is down, so this was its last word. */
  readonly isDown: boolean;
  /** Nothing passes between it and the others. */
  readonly isCut: boolean;
  /** Since when it leads in place of another, ns; undefined: it does not. */
  readonly promoted: number | undefined;
  /** Bytes of changes that it has not taken in of the latest that a primary has told; undefined: it leads, or none told. */
  readonly behind: number | undefined;
}

/** The members of a group at `t`, ns, in the lab's order; none, when no server has told of its replication. */
export function membersAt(model: RunModel, t: number): MemberState[] {
  if (model.services.length < 2) return [];
  const told = new Map<string, Pick<MemberState, 'role' | 'offset'>>();
  for (const event of model.events) {
    if (event.time > t) break;
    if (event.type !== 'state' || event.key !== 'replication' || event.value === null) continue;
    const { role, offset } = parseRow(event.value) ?? {};
    const isRole = role === 'primary' || role === 'replica';
    if (isRole && typeof offset === 'number') told.set(event.service, { role, offset });
  }
  const faults = model.faults.filter((fault) => covers(fault, t));
  const under = (service: string, ...kinds: string[]) =>
    faults.find(({ target, kind }) => target === service && kinds.includes(kind));
  const sent = [...told].find(([service, { role }]) => role === 'primary' && !under(service, 'promote'))?.[1].offset;
  return model.services.flatMap(({ service }): MemberState[] => {
    const word = told.get(service);
    if (!word) return [];
    const promoted = under(service, 'promote')?.from;
    return [
      {
        service,
        ...word,
        isDown: under(service, 'kill', 'restart', 'restart-empty') !== undefined,
        isCut: under(service, 'cut') !== undefined,
        promoted,
        behind: word.role === 'replica' && sent !== undefined ? Math.max(0, sent - word.offset) : undefined,
      },
    ];
  });
}
