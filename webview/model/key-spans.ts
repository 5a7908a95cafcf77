/** Builds a key's spans from its successive states. */
import type { LaneChange } from './lane-change.ts';
import { addLease } from './leases.ts';
import type { KeyLane, Span } from './run-types.ts';

/** Appends a state to its lane. Returns whether the value changed. */
export function applyState({ spans }: KeyLane, change: LaneChange): boolean {
  const { state, time } = change;
  const { value } = state;
  const owner = state.owner ?? state.by ?? null;
  const last = spans.at(-1);
  const open = last?.to === undefined ? last : undefined;
  if (open?.value === value) {
    open.owner ??= owner;
    if (open.from === time) open.begin.inferredFrom ??= change.by;
    addLease(open, state);
    return false;
  }
  if (open) {
    change.before = open.value;
    open.to = time;
    open.end = change;
  }
  if (value !== null) {
    const span: Span = { value, owner, from: time, to: undefined, begin: change, end: undefined, leases: [] };
    addLease(span, state);
    spans.push(span);
  }
  return value !== change.before;
}
