/** What messages and requests did, by the servers' word, and which of them should have done it. */
import type { HistoryEvent, Invoke, ServerState } from '../../protocol/history.ts';
import type { Operation, Operations } from '../core/operations.ts';
import { operationsOf } from '../core/operations.ts';
import { changesOf, commandOf, operationOf } from '../core/row-changes.ts';

/** What the change of a row shows to be the effect of a message or a request. */
export interface Effect {
  /** The message's or the request's. */
  readonly id: string;
}

/**
 * Reads a change. A row that has gone (`state.value` null) is one, too.
 * @param madeIn the operation in whose course it was made, for rows that do not say which message it was
 */
export type EffectReader = (
  state: ServerState,
  before: string | null,
  madeIn: () => Operation | undefined,
) => Effect | undefined;

export interface ObservedEffect extends Effect {
  readonly state: ServerState;
}

/** Something that is to have one effect. */
export interface ExpectedEffect {
  readonly id: string;
  /** false: nobody knows whether it is to have one: it may. */
  readonly certain: boolean;
  /** Since when, ns of the run. */
  readonly time: number;
  /** Who has made it certain. */
  readonly by: string;
  /** The operation that was answered, or the row by which it was committed. */
  readonly proof: number | ServerState;
}

export type ExpectationReader = (events: readonly HistoryEvent[]) => readonly ExpectedEffect[];

/** All effects, in the servers' order. */
export function effectsOf(events: readonly HistoryEvent[], effectIn: EffectReader): ObservedEffect[] {
  const operations = operationsOf(events);
  return changesOf(events).flatMap(({ state, before }) => {
    const effect = effectIn(state, before, () => operationOf(operations, state));
    return effect ? { ...effect, state } : [];
  });
}

/** Wanted is what a server has committed: of a row (an outbox's), the id of what it promises. */
export function committed(idIn: (state: ServerState) => string | undefined): ExpectationReader {
  return (events) => {
    const wanted = new Map<string, ExpectedEffect>();
    for (const state of events) {
      if (state.type !== 'state' || state.value === null) continue;
      const id = idIn(state);
      if (id === undefined || wanted.has(id)) continue;
      wanted.set(id, { id, certain: true, time: state.time, by: state.by ?? state.service, proof: state });
    }
    return [...wanted.values()];
  };
}

/** Wanted is what was asked for and answered with success; where no answer came, nobody knows. */
export function acknowledged(idIn: (invoke: Invoke) => string | undefined): ExpectationReader {
  return (events) => {
    const wanted = new Map<string, ExpectedEffect>();
    for (const { invoke, completion } of operationsOf(events).values()) {
      const id = idIn(invoke);
      if (id === undefined || completion?.type === 'fail' || wanted.get(id)?.certain) continue;
      const certain = completion?.type === 'ok';
      const time = certain ? completion.time : invoke.time;
      wanted.set(id, { id, certain, time, by: invoke.process, proof: invoke.op });
    }
    return [...wanted.values()];
  };
}

/** The operation that made it certain that something is to have an effect, as far as the history tells. */
export function confirmingOperation(operations: Operations, { proof }: ExpectedEffect): number | undefined {
  return typeof proof === 'number' ? proof : commandOf(operations, proof)?.invoke.parent;
}
