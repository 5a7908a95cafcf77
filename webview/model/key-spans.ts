/** Builds a key's spans from its successive states. */
import type { ServerState } from '../../src/common/protocol/history.ts';
import { addLease } from './leases.ts';
import type { Change, KeyLane, Operation, Span } from './run-types.ts';

/** A state, with the time by which it is known to have taken effect and the command that caused it. */
export interface DatedState {
  readonly state: Omit<ServerState, 'type' | 'index'>;
  time: number;
  by?: Operation | undefined;
}

/** Appends a state to its lane. Returns the change, or undefined if the value is the same as before. */
export function applyState({ spans }: KeyLane, { state, time, by }: DatedState): Change | undefined {
  const { service, key, value, cause } = state;
  const owner = state.owner ?? state.by ?? null;
  const last = spans.at(-1);
  const open = last?.to === undefined ? last : undefined;
  if (open?.value === value) {
    open.owner ??= owner;
    if (open.from === time) open.begin.by ??= by;
    addLease(open, state);
    return undefined;
  }
  if (!open && value === null) return undefined;
  const before = open?.value ?? null;
  const left = before?.startsWith(`${key}/`) ? before : undefined;
  const change: Change = { time, observed: state.time, service, key, value, before, cause, left, by };
  if (open) {
    open.to = time;
    open.end = change;
  }
  if (value !== null) {
    const span: Span = { value, owner, from: time, to: undefined, begin: change, end: undefined, leases: [] };
    addLease(span, state);
    spans.push(span);
  }
  return change;
}
