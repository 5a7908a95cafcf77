/**
 * Filters a replicated group's state events to keep only the leader's events. Replicas are ignored because their data
 * may be stale.
 */
import type { HistoryEvent } from '../../protocol/history.ts';

/**
 * Returns the history without the replicas' state events. The first server in `members` is the leader until another
 * server is promoted.
 * @param members IDs of the group's servers, in the order that the lab declares them
 */
export function byLeader(events: readonly HistoryEvent[], members: readonly string[]): HistoryEvent[] {
  let leader = members[0];
  return events.filter((event) => {
    if (event.type === 'fault' && event.fault === 'promote' && members.includes(event.target)) {
      leader = event.phase === 'begin' ? event.target : members[0];
    }
    return event.type !== 'state' || !members.includes(event.service) || event.service === leader;
  });
}
