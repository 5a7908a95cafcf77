/**
 * Finds an order in which the calls could have run one at a time.
 * Source: J. Wing and C. Gong, "Testing and Verifying Concurrent Objects", 1993.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Call, type Model, matches, type Outcome, type Subject } from './model.ts';

const maxStates = 100_000;
/** Limits the depth of the search and the size of each state. */
const maxCalls = 500;

export interface Step<State, Request> extends Outcome<State> {
  readonly call: Call<Request>;
}

/** `too-many` means that the search gave up, so an order may still exist. */
export type Order<State, Request> = readonly Step<State, Request>[] | 'none' | 'too-many';

const isRequired = ({ response, tookEffect }: Call<unknown>): boolean => response !== undefined || tookEffect === true;

/** Of two equal requests whose outcomes are unknown, the earlier one can always take effect first. */
function canReplace(earlier: Call<unknown>, later: Call<unknown>): boolean {
  if (isRequired(earlier) || isRequired(later) || earlier.from >= later.from) return false;
  return earlier.to === later.to && isDeepStrictEqual(earlier.request, later.request);
}

/** Calls whose outcomes are unknown are part of the order only if the other calls or the final state need them. */
export function linearize<State, Request>(
  model: Pick<Model<State, Request>, 'outcomes'>,
  { initial, calls, final }: Subject<State, Request>,
): Order<State, Request> {
  if (calls.length > maxCalls) return 'too-many';
  const positions = new Map(calls.map((call, i) => [call, i]));
  const visited = new Set<string>();
  const search = (left: readonly Call<Request>[], before: State): Step<State, Request>[] | undefined => {
    const required = left.filter(isRequired);
    if (required.length === 0 && matches(final, before)) return [];
    const key = JSON.stringify([left.map((call) => positions.get(call)), before]);
    if (visited.has(key) || visited.size >= maxStates) return undefined;
    visited.add(key);
    const deadline = Math.min(...required.map(({ to }) => to));
    for (const call of left) {
      if (call.from > deadline || left.some((other) => canReplace(other, call))) continue;
      for (const outcome of model.outcomes(before, call.request)) {
        const isPossible = call.response
          ? matches(outcome.result, call.response.value)
          : call.tookEffect || !isDeepStrictEqual(outcome.state, before);
        if (!isPossible) continue;
        const rest = search(
          left.filter((other) => other !== call && other.to >= call.from),
          outcome.state,
        );
        if (rest) return [{ ...outcome, call }, ...rest];
      }
    }
    return undefined;
  };
  // Most histories fit the order of their responses.
  const likelyFirst = calls.toSorted((a, b) => Number(isRequired(b)) - Number(isRequired(a)) || a.to - b.to || 0);
  return search(likelyFirst, initial) ?? (visited.size >= maxStates ? 'too-many' : 'none');
}

/** Returns the state after the calls that had ended by `time`. */
export function stateAt<State>(initial: State, order: Order<State, unknown>, time = Infinity): State {
  const last = typeof order === 'string' ? undefined : order.findLast(({ call }) => call.to <= time);
  return last ? last.state : initial;
}
