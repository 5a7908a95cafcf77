/** Groups duplicate requests by idempotency key, and finds the response to each request. */
import type { DataAnnotations } from '../../../src/protocol/lab-data-annotations.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { Operation } from '../../model/run-types.ts';
import { stateOf } from './service-graph.ts';

export interface Handling {
  readonly process: string;
  /** When the request arrived, in nanoseconds. */
  readonly time: number;
  /**
   * The request's status:
   * - way: in progress
   * - answered: the handler responded
   * - unheard: the handler responded, but the caller did not receive the response
   * - refused: the handler rejected the request
   * - failed: the handler threw an error
   * - unknown: the handler ended without responding
   */
  readonly state: 'way' | 'answered' | 'unheard' | 'refused' | 'failed' | 'unknown';
  /** The response, or undefined if there was none. */
  readonly reply: unknown;
}

export interface Request {
  readonly key: string;
  readonly handlings: readonly Handling[];
  /** Whether all successful responses are identical, or undefined if there are fewer than two. */
  readonly alike: boolean | undefined;
}

/** Returns the requests received by `t` nanoseconds, in order of arrival. */
export function repliesAt(model: RunModel, { requests = [] }: DataAnnotations, t: number): Request[] {
  const found = requests.flatMap(({ operation, key }) => {
    const received = [...model.operations.values()].filter(
      ({ name, parent, service, from }) =>
        name === operation && parent !== undefined && service === undefined && from <= t,
    );
    return [...Map.groupBy(received, ({ args }) => String((args as Record<string, unknown> | null)?.[key] ?? ''))];
  });
  return found.map(([key, operations]) => {
    const handlings = operations.sort((a, b) => a.from - b.from).map((operation) => handlingOf(model, operation, t));
    const responses = handlings.flatMap(({ state, reply }) =>
      state === 'answered' || state === 'unheard' ? JSON.stringify(reply) : [],
    );
    return { key, handlings, alike: responses.length < 2 ? undefined : new Set(responses).size === 1 };
  });
}

function handlingOf(model: RunModel, operation: Operation, t: number): Handling {
  const { process, from: time, parent } = operation;
  const state = stateOf(model, operation, t);
  const about = { process, time, reply: undefined };
  if (state === 'way') return { ...about, state };
  // An error that the handler throws is also returned to the caller.
  if (state !== 'answered') return { ...about, state: operation.error === undefined ? 'unknown' : 'failed' };
  const { reply } = operation;
  const { status } = (reply ?? {}) as { readonly status?: unknown };
  const callerState = stateOf(model, model.operations.get(parent ?? -1), t);
  const refused = typeof status === 'number' && status >= 400;
  return { ...about, reply, state: refused ? 'refused' : callerState === 'unknown' ? 'unheard' : 'answered' };
}
