/** Derives each registry server's role, its lookup responses and their staleness from a history. */
import type { FaultKind } from '../../../src/common/protocol/faults.ts';
import type { RunModel } from '../../model/run-model.ts';
import { covers } from '../../model/state-at-time.ts';

export interface Member {
  readonly service: string;
  /** The role that the server last reported. */
  readonly role: string;
  /** The value stored on the server. */
  readonly value: string | undefined;
  /** Active faults on the server. */
  readonly faults: readonly FaultKind[];
}

export interface RegistryRead {
  readonly process: string;
  readonly service: string;
  /** The lookup's start time in nanoseconds. If several failed lookups were merged, the earliest start time is used. */
  readonly time: number;
  /** The server's reported role at that time. */
  readonly role: string | undefined;
  /** The returned address, or undefined if there was none. */
  readonly value: string | undefined;
  /**
   * The response's staleness in nanoseconds, measured from when a newer value appeared. Undefined if the response was
   * up to date.
   */
  readonly outdated: number | undefined;
  /** Number of consecutive lookups merged into this entry. */
  readonly times: number;
}

export interface RegistryState {
  readonly members: readonly Member[];
  readonly answers: readonly RegistryRead[];
}

/** Returns the lookups and server states up to `t` nanoseconds, or undefined if no server reports a cluster role. */
export function readsAt(model: RunModel, t: number): RegistryState | undefined {
  if (model.services.length < 2) return undefined;
  const roles = new Map<string, string>();
  const values = new Map<string, string>();
  /** Maps each value to the earliest time that any server reported it. */
  const first = new Map<string, number>();
  const answers: RegistryRead[] = [];
  const lookups = new Map<number, Pick<RegistryRead, 'service' | 'role' | 'time'>>();
  for (const event of model.events) {
    if (event.time > t) break;
    if (event.type === 'state' && event.key === 'standing') {
      roles.set(event.service, event.value ?? '');
    } else if (event.type === 'state' && event.value) {
      values.set(event.service, event.value);
      if (!first.has(event.value)) first.set(event.value, event.time);
    } else if (event.type === 'invoke' && event.operation === 'lookup') {
      const service = model.linksOf(event.process)[0]?.split('>')[1] ?? '';
      lookups.set(event.op, { service, role: roles.get(service), time: event.time });
    } else if (event.type === 'ok' || event.type === 'fail' || event.type === 'info') {
      const lookup = lookups.get(event.op);
      if (!lookup) continue;
      const value = event.type === 'ok' ? addressIn(event.value) : undefined;
      const newer = [...first].find(([other, since]) => {
        return value !== undefined && other !== value && since < lookup.time && since > (first.get(value) ?? -1);
      });
      const outdated = newer && event.time - newer[1];
      add(answers, { ...lookup, process: event.process, value, outdated, times: 1 });
    }
  }
  if (roles.size === 0) return undefined;
  const members = model.services.flatMap(({ service }): Member[] => {
    // Peer-to-peer servers have no role.
    const role = roles.get(service) ?? (values.has(service) ? '' : undefined);
    const faults = model.faults.filter((fault) => fault.target === service && covers(fault, t));
    const kinds = faults.map(({ kind }) => kind).filter((kind) => kind !== 'pause');
    return role === undefined ? [] : [{ service, role, value: values.get(service), faults: kinds }];
  });
  return { members, answers };
}

/** Adds a lookup to the list. Consecutive failed lookups from the same client are merged into one entry. */
function add(answers: RegistryRead[], answer: RegistryRead): void {
  const last = answers.findLastIndex(({ process }) => process === answer.process);
  const before = answers[last];
  if (before && before.value === undefined && answer.value === undefined) {
    answers[last] = { ...before, times: before.times + 1 };
  } else {
    answers.push(answer);
  }
}

function addressIn(reply: unknown): string | undefined {
  const { address } = (reply ?? {}) as { address?: unknown };
  return typeof address === 'string' ? address : undefined;
}
