/** Extracts the observed and expected effects of messages and requests from a history. */
import type { HistoryEvent, Invoke, ServerState } from '../../../common/protocol/history.ts';
import { type Operation, type Operations, operationsOf } from '../../../common/run-model/operations.ts';
import { changesOf, commandOf, operationOf } from '../../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { blameWrites } from '../core/blame.ts';
import type { Proof } from '../core/check-result.ts';

/** The effect of a message or request, as shown by a row change. */
export interface Effect {
  /** The message or request ID. */
  readonly id: string;
}

/**
 * Returns the effect that a row change represents, if any. For a deleted row, `state.value` is null.
 * @param madeIn returns the operation that made the change, for rows that do not identify their message
 */
export type EffectReader = (
  state: ServerState,
  before: string | null,
  madeIn: () => Operation | undefined,
) => Effect | undefined;

export interface ObservedEffect extends Effect {
  readonly state: ServerState;
}

/** A message or request that should take effect exactly once. */
export interface ExpectedEffect {
  readonly id: string;
  /** False if the outcome is unknown, in which case the effect is allowed but not required. */
  readonly certain: boolean;
  /**
   * The time when the message or request was confirmed, in ns since the start of the run. If the outcome is unknown,
   * the invocation time is used.
   */
  readonly time: number;
  /** The process or service that confirmed the message or request. */
  readonly by: string;
  /** The reason for expecting this effect: either a committed row or the ID of an acknowledged operation. */
  readonly proof: number | ServerState;
}

/** Returns the expected effects of the messages or requests in a history. */
export type ExpectationReader = (events: readonly HistoryEvent[]) => readonly ExpectedEffect[];

/** Returns all effects in the order that the servers reported them. */
export function effectsOf(events: readonly HistoryEvent[], effectIn: EffectReader): ObservedEffect[] {
  const run = runModelOf(events);
  return changesOf(events).flatMap(({ state, before }) => {
    const effect = effectIn(state, before, () => operationOf(run.operations, state));
    return effect ? { ...effect, state } : [];
  });
}

/**
 * Returns a reader that expects one effect per committed row, such as an outbox row. A row is ignored if `idIn` returns
 * undefined.
 */
export function committed(idIn: (state: ServerState) => string | undefined): ExpectationReader {
  return (events) => {
    const expected = new Map<string, ExpectedEffect>();
    for (const state of runModelOf(events).states) {
      if (state.value === null) continue;
      const id = idIn(state);
      if (id === undefined || expected.has(id)) continue;
      expected.set(id, { id, certain: true, time: state.time, by: state.by ?? state.service, proof: state });
    }
    return [...expected.values()];
  };
}

/**
 * Returns a reader that expects one effect for each successful request. If a request received no response, its effect
 * is optional.
 */
export function acknowledged(idIn: (invoke: Invoke) => string | undefined): ExpectationReader {
  return (events) => {
    const expected = new Map<string, ExpectedEffect>();
    for (const { invoke, completion } of operationsOf(events).values()) {
      const id = idIn(invoke);
      if (id === undefined || completion?.type === 'fail' || expected.get(id)?.certain) continue;
      const certain = completion?.type === 'ok';
      const time = certain ? completion.time : invoke.time;
      expected.set(id, { id, certain, time, by: invoke.process, proof: invoke.op });
    }
    return [...expected.values()];
  };
}

/**
 * Returns the operation that confirmed the message or request, or undefined if the history does not identify that
 * operation.
 */
export function confirmingOperation(operations: Operations, { proof }: ExpectedEffect): number | undefined {
  return typeof proof === 'number' ? proof : commandOf(operations, proof)?.invoke.parent;
}

/** Attributes a violation to the statement behind `last`, the effect that should not have occurred. */
export function blameEffects(run: RunModel, first: ObservedEffect, last: ObservedEffect = first): Proof {
  const interval = { from: first.state.time, to: last.state.time };
  return { ...blameWrites(run, first.state, last.state), ids: [first.id], interval };
}
