/** What an observer has seen, as the history tells it. */
import type { ServerState, Unrecorded } from '../../protocol/history.ts';
import type { ObservedState } from '../../servers/core/admin.ts';
import type { ValueOwners } from './value-owners.ts';

/** @param now time of the run, ns: when it was heard */
export function stateEvent(
  service: string,
  seen: ObservedState,
  now: number,
  owners: ValueOwners,
): Unrecorded<ServerState> {
  const { whose, age, ...told } = seen;
  // Where a server knows whose it is, or sessions, that says so, and not what a client has written.
  const names = whose !== undefined ? whose : seen.session === undefined ? seen.value : seen.session;
  const owner = seen.value === null ? null : owners.of(names);
  const since = age === undefined ? {} : { since: Math.max(0, Math.round(now - age)) };
  return { type: 'state', time: now, service, owner, ...told, ...since };
}
