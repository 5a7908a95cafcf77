/** Converts an observed server state to a history event. */
import type { ServerState, Unrecorded } from '../../common/protocol/history.ts';
import type { ObservedState } from '../../servers/core/admin.ts';
import type { ValueOwners } from './value-owners.ts';

/** @param now When the observation was received, in nanoseconds since the run began. */
export function stateEvent(
  service: string,
  seen: ObservedState,
  now: number,
  owners: ValueOwners,
): Unrecorded<ServerState> {
  const { whose, age, ...fields } = seen;
  // Identify the client from the owner or session ID that the server reports. If the server reports neither, fall back
  // to the stored value.
  const names = whose !== undefined ? whose : seen.session === undefined ? seen.value : seen.session;
  const owner = seen.value === null ? null : owners.of(names);
  const since = age === undefined ? {} : { since: Math.max(0, Math.round(now - age)) };
  return { type: 'state', time: now, service, owner, ...fields, ...since };
}
