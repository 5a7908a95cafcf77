/** Servers of an ensemble and what they have answered, as a history tells it: who leads by whose word, who was right. */
import type { FaultKind } from '../../../src/protocol/faults.ts';
import type { RunModel } from '../../model/run-model.ts';
import { covers } from '../../model/state-at-time.ts';

export interface Member {
  readonly service: string;
  /** What it took itself for when it was heard last. */
  readonly role: string;
  /** What it has. */
  readonly value: string | undefined;
  /** What is done to it. */
  readonly faults: readonly FaultKind[];
}

export interface RegistryRead {
  readonly process: string;
  readonly service: string;
  /** When it was asked for, ns; of several refusals in a row, the first. */
  readonly time: number;
  /** What the server took itself for then. */
  readonly role: string | undefined;
  /** undefined: it was not answered with any. */
  readonly value: string | undefined;
  /** For how long another had been there, ns; undefined: it was right. */
  readonly outdated: number | undefined;
  /** How often the same was heard in a row. */
  readonly times: number;
}

export interface RegistryState {
  readonly members: readonly Member[];
  readonly answers: readonly RegistryRead[];
}

/** Whom an answer came from, and what the servers had told by `t`, ns; undefined: none tells of its place in an ensemble. */
export function readsAt(model: RunModel, t: number): RegistryState | undefined {
  if (model.services.length < 2) return undefined;
  const roles = new Map<string, string>();
  const values = new Map<string, string>();
  /** When a value was told first, by any server. */
  const first = new Map<string, number>();
  const answers: RegistryRead[] = [];
  const asked = new Map<number, Pick<RegistryRead, 'service' | 'role' | 'time'>>();
  for (const event of model.events) {
    if (event.time > t) break;
    if (event.type === 'state' && event.key === 'standing') {
      roles.set(event.service, event.value ?? '');
    } else if (event.type === 'state' && event.value) {
      values.set(event.service, event.value);
      if (!first.has(event.value)) first.set(event.value, event.time);
    } else if (event.type === 'invoke' && event.operation === 'lookup') {
      const service = model.linksOf(event.process)[0]?.split('>')[1] ?? '';
      asked.set(event.op, { service, role: roles.get(service), time: event.time });
    } else if (event.type === 'ok' || event.type === 'fail' || event.type === 'info') {
      const question = asked.get(event.op);
      if (!question) continue;
      const value = event.type === 'ok' ? addressIn(event.value) : undefined;
      const newer = [...first].find(([other, since]) => {
        return value !== undefined && other !== value && since < question.time && since > (first.get(value) ?? -1);
      });
      const outdated = newer && event.time - newer[1];
      add(answers, { ...question, process: event.process, value, outdated, times: 1 });
    }
  }
  if (roles.size === 0) return undefined;
  const members = model.services.flatMap(({ service }): Member[] => {
    // Servers that are equals have none.
    const role = roles.get(service) ?? (values.has(service) ? '' : undefined);
    const faults = model.faults.filter((fault) => fault.target === service && covers(fault, t));
    const kinds = faults.map(({ kind }) => kind).filter((kind) => kind !== 'pause');
    return role === undefined ? [] : [{ service, role, value: values.get(service), faults: kinds }];
  });
  return { members, answers };
}

/** Who asks again and again until it is answered is told of once. */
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
