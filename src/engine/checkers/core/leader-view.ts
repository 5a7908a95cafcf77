/**
 * Filters a replicated group's state events to keep only the leader's events. Replicas are ignored because their data
 * may be stale.
 */
import type { HistoryEvent } from '../../../common/protocol/history.ts';

/**
 * Returns the history without the replicas' state events. The first server in `members` is the leader until another
 * server is promoted. A promotion takes time, so clients' writes to the old leader count until the new one gets a write.
 * @param members IDs of the group's servers, in the order that the lab declares them
 */
export function byLeader(events: readonly HistoryEvent[], members: readonly string[]): HistoryEvent[] {
  let leader = members[0];
  let outgoing: string | undefined;
  return events.filter((event) => {
    if (event.type === 'fault' && event.fault === 'promote' && members.includes(event.target)) {
      outgoing = event.phase === 'begin' ? leader : undefined;
      leader = event.phase === 'begin' ? event.target : members[0];
    }
    if (event.type !== 'state' || !members.includes(event.service)) return true;
    const isWrite = event.owner !== null && event.cause !== 'seen';
    if (isWrite && event.service === leader) outgoing = undefined;
    return event.service === leader || (isWrite && event.service === outgoing);
  });
}
