/** Tracks when leases expire, taking renewals and time skips into account. All times are in nanoseconds. */
import type { ServerState } from '../../src/common/protocol/history.ts';
import type { ClientLane, FaultSpan, Hold, ServiceLane, Span } from './run-types.ts';

/** A lease has changed if its reported remaining time differs from the expected time by more than this amount. */
const leaseSlack = 5e6;
/** Number of a client's most recent holds that can be nested acquisitions of the same lock. */
const nesting = 8;

export function addLease({ leases }: Span, { time, left, cause }: Pick<ServerState, 'time' | 'left' | 'cause'>): void {
  if (left === null) return;
  const last = leases.at(-1);
  const gained = last ? time + left - (last.from + last.left) : 0;
  if (last && Math.abs(gained) <= leaseSlack) return;
  const isRead = cause === 'seen';
  const length = last && isRead ? Math.max(last.length, left) : left;
  leases.push({ from: time, left, length, isRenewal: gained > 0 && !isRead });
}

/** Updates a client's holds from the leases that the servers report. Independent servers decide by majority. */
export function updateHolds({ holds }: ClientLane, services: readonly ServiceLane[]): void {
  const voters = services.filter(({ kind, grouped }) => kind === 'redis' && !grouped).length;
  for (const hold of holds.slice(-nesting)) {
    const isLatest = hold === holds.at(-1);
    if (hold.sessionEnded || (!isLatest && hold.until !== undefined)) continue;
    const until = hold.until ?? (isLatest ? undefined : hold.leaseEnd) ?? Number.POSITIVE_INFINITY;
    const grants = services.flatMap((service) => grantOf(service, hold, until) ?? []);
    const grant = grants.sort((a, b) => expiryOf(b) - expiryOf(a))[Math.floor(voters / 2)];
    hold.leaseEnd = grant ? expiryOf(grant) : hold.expectedEnd;
    hold.leases = grant?.leases ?? [];
    // A quorum lock promises the validity that the client computed, even if a server drops its key early.
    if (grant && voters > 1) hold.leaseEnd = Math.max(expiryOf(grant), hold.expectedEnd ?? 0);
  }
}

function grantOf({ keys }: ServiceLane, hold: Hold, until: number): Span | undefined {
  const spans = keys.find(({ key }) => key === hold.key)?.spans ?? [];
  for (let i = spans.length - 1; i >= 0; i--) {
    const span = spans[i] as Span;
    if (span.to !== undefined && span.to < hold.acquire.from) break;
    if (span.owner === hold.process && span.from <= until && span.leases.length > 0) return span;
  }
  return undefined;
}

/** Deleting a key does not shorten its lease: the holder is still entitled to the lock. */
function expiryOf({ leases, end }: Span): number {
  const { from = 0, left = 0 } = leases.at(-1) ?? {};
  return end?.cause === 'expired' ? Math.min(end.time, from + left) : from + left;
}

/** Shortens the leases that were running when time was skipped. */
export function skipLeases(skip: FaultSpan, clients: readonly ClientLane[], services: readonly ServiceLane[]): void {
  const { from, to, length = 0 } = skip;
  for (const { spans } of services.flatMap(({ keys }) => keys)) {
    const span = spans.at(-1);
    const lease = span?.leases.at(-1);
    // A lease that was reported during the skip already reflects an unknown part of it.
    if (!span || !lease || span.to !== undefined || lease.from > from) continue;
    const left = lease.from + lease.left - to;
    if (left > 0) span.leases.push({ ...lease, from: to, left: Math.max(0, left - length), isRenewal: false });
  }
  for (const hold of clients.flatMap(({ holds }) => holds.slice(-nesting))) {
    if (hold.expectedEnd === undefined || hold.from > from || hold.expectedEnd <= to) continue;
    hold.expectedEnd = Math.max(to, hold.expectedEnd - length);
  }
}
