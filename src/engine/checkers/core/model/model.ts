/** The executable form of an exercise's task: what each request may do when it runs alone. */
import { isDeepStrictEqual } from 'node:util';
import type { RunOperation } from '../../../../common/run-model/model-types.ts';
import type { RunModel } from '../../../../common/run-model/run-model.ts';
import type { Text } from '../../../../common/text/text.ts';
import type { CheckResult } from '../check-result.ts';

/** States and results are JSON values. */
export interface Model<State = unknown, Request = unknown> {
  /** Returns everything that the task allows. An empty list means that the request cannot complete in this state. */
  outcomes(state: State, request: Request): readonly Outcome<State>[];
  /** Returns the independent parts of a run, such as one for each database, including those without any calls. */
  read(run: RunModel): readonly Subject<State, Request>[];
  /** Returns a noun phrase without an article, such as 'withdrawal of 30 from account 1'. */
  describeOperation(request: Request, subject?: string): Text;
  /** Returns a noun phrase, such as 'a stock of 3'. Only a model that reads a final state needs it. */
  describeState?(state: State): Text;
  /** Replaces parts of the verdict for a wrong response, if the task has its own terms for the mistake. */
  explain?(call: Call<Request>, subject?: string): Partial<Pick<CheckResult, 'name' | 'sentence' | 'ids'>> | undefined;
}

export interface Outcome<State> {
  /** The fields that the response must have, or its whole value if it is not an object. Default: any response. */
  readonly result?: unknown;
  readonly state: State;
}

export interface Subject<State, Request> {
  readonly id?: string;
  readonly initial: State;
  readonly calls: readonly Call<Request>[];
  /** The fields of the state that the servers reported at the end. */
  readonly final?: Partial<State> | undefined;
}

/** A request that takes effect at one moment between `from` and `to`, in nanoseconds. */
export interface Call<Request> {
  readonly operation: RunOperation;
  readonly request: Request;
  readonly from: number;
  readonly to: number;
  /** Undefined if the outcome is unknown. The request then has any allowed outcome, or no effect. */
  readonly response: { readonly value: unknown } | undefined;
  /** Set if the servers show that a request without a response took effect, which leaves fewer orders to try. */
  readonly tookEffect?: boolean;
}

/** Returns an operation as a call. One that did not return can take effect at any later time. */
export function callOf<Request>(operation: RunOperation, request: Request): Call<Request> {
  const { from, to = Infinity, outcome, reply } = operation;
  return outcome === 'ok'
    ? { operation, request, from, to, response: { value: reply } }
    : { operation, request, from, to: Infinity, response: undefined };
}

/** Returns whether `actual` has every field of `expected`. */
export function matches(expected: unknown, actual: unknown): boolean {
  if (expected === undefined) return true;
  if (expected === null || typeof expected !== 'object' || Array.isArray(expected))
    return isDeepStrictEqual(expected, actual);
  return Object.entries(expected).every(([field, value]) => isDeepStrictEqual(value, Object(actual)[field]));
}
