/** Requests that came several times, by the key that makes them one, and how each of them was answered. */
import type { DataAnnotations } from '../../../src/protocol/lab-data-annotations.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { Operation } from '../../model/run-types.ts';
import { stateOf } from './service-graph.ts';

export interface Handling {
  readonly process: string;
  /** When it was asked, ns. */
  readonly time: number;
  /**
   * way: at work; unheard: answered, but whoever asked did not hear it; refused: it would not do it; failed: its code threw;
   * unknown: it ended without an answer.
   */
  readonly state: 'way' | 'answered' | 'unheard' | 'refused' | 'failed' | 'unknown';
  /** undefined: none was given. */
  readonly reply: unknown;
}

export interface Request {
  readonly key: string;
  readonly handlings: readonly Handling[];
  /** Whether all that said it was done said the same; undefined: fewer than two did. */
  readonly alike: boolean | undefined;
}

/** The requests that were heard of by `t`, ns, in the order in which they came. */
export function repliesAt(model: RunModel, { requests = [] }: DataAnnotations, t: number): Request[] {
  const found = requests.flatMap(({ operation, key }) => {
    const asked = [...model.operations.values()].filter(
      ({ name, parent, service, from }) =>
        name === operation && parent !== undefined && service === undefined && from <= t,
    );
    return [...Map.groupBy(asked, ({ args }) => String((args as Record<string, unknown> | null)?.[key] ?? ''))];
  });
  return found.map(([key, operations]) => {
    const handlings = operations.sort((a, b) => a.from - b.from).map((operation) => handlingOf(model, operation, t));
    const said = handlings.flatMap(({ state, reply }) =>
      state === 'answered' || state === 'unheard' ? JSON.stringify(reply) : [],
    );
    return { key, handlings, alike: said.length < 2 ? undefined : new Set(said).size === 1 };
  });
}

function handlingOf(model: RunModel, operation: Operation, t: number): Handling {
  const { process, from: time, parent } = operation;
  const state = stateOf(model, operation, t);
  const about = { process, time, reply: undefined };
  if (state === 'way') return { ...about, state };
  // What its code throws is told to whoever asked, too.
  if (state !== 'answered') return { ...about, state: operation.error === undefined ? 'unknown' : 'failed' };
  const { reply } = operation;
  const { status } = (reply ?? {}) as { readonly status?: unknown };
  const heard = stateOf(model, model.operations.get(parent ?? -1), t);
  const refused = typeof status === 'number' && status >= 400;
  return { ...about, reply, state: refused ? 'refused' : heard === 'unknown' ? 'unheard' : 'answered' };
}
