/** Finds the leaders of a consensus cluster, as each server reports its own role. */
import type { ServerState } from '../../../src/common/protocol/history.ts';
import type { RunIndex } from './run-index.ts';

/** Returns the report of each server that leads at `time`. A cluster that shares one column has no leader to mark. */
export function leadersAt({ model, columns }: RunIndex, time: number): ServerState[] {
  const leaders = new Map<string, ServerState>();
  for (const state of model.statesOf('standing')) {
    const { service, value } = state;
    if (state.time > time || columns.of(service) !== service) continue;
    if (value !== 'leader') leaders.delete(service);
    else if (!leaders.has(service)) leaders.set(service, state);
  }
  return [...leaders.values()];
}

/** Returns whether a server first reports its leadership in this state. */
export function beginsLeadership(run: RunIndex, state: ServerState): boolean {
  return state.key === 'standing' && leadersAt(run, state.time).includes(state);
}
