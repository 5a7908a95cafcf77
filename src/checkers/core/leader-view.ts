/** A group of servers of which one leads: what the others say of a key is only what they have heard of it. */
import type { HistoryEvent } from '../../protocol/history.ts';

/**
 * The history as the group's leader tells it: the first of its members, or whoever was promoted last.
 * @param members ids of the group's servers, in the lab's order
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
