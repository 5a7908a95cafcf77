/** Derives each registry server's role, its lookup responses and their staleness from a history. */

import type { FaultKind } from '../../../src/common/faults/faults.ts';
import { fieldOf } from '../../../src/common/run-model/json-rows.ts';
import { endOf } from '../../../src/common/run-model/operations.ts';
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
  const standings = model.statesOf('standing');
  if (!standings.some(({ time }) => time <= t)) return undefined;
  const roleAt = (service: string, at: number): string | undefined => {
    const state = standings.findLast((one) => one.service === service && one.time <= at);
    return state && (state.value ?? '');
  };
  const values = new Map<string, string>();
  /** Maps each value to the earliest time that any server reported it. */
  const first = new Map<string, number>();
  for (const { service, key, value, time } of model.states) {
    if (time > t || key === 'standing' || !value) continue;
    values.set(service, value);
    first.set(value, Math.min(time, first.get(value) ?? time));
  }
  const answers: RegistryRead[] = [];
  const lookups = model.named('lookup').filter((lookup) => endOf(lookup) <= t);
  for (const { process, from, to = from, outcome, reply } of lookups.sort((a, b) => endOf(a) - endOf(b))) {
    const service = model.linksOf(process)[0]?.split('>')[1] ?? '';
    const value = (outcome === 'ok' && fieldOf(reply, 'address')) || undefined;
    const newer = [...first.values()].find((since) => value && since < from && since > (first.get(value) ?? -1));
    const outdated = newer === undefined ? undefined : to - newer;
    add(answers, { service, role: roleAt(service, from), time: from, process, value, outdated, times: 1 });
  }
  const members = model.services.flatMap(({ service }): Member[] => {
    // Peer-to-peer servers have no role.
    const role = roleAt(service, t) ?? (values.has(service) ? '' : undefined);
    const faults = model.faults.filter((fault) => fault.target === service && covers(fault, t));
    const kinds = faults.map(({ kind }) => kind);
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
