/** Updates a Redis lock's tracked state from a sample. The sample must be newer than all traffic on the lock's key. */
import type { ChangeCause } from '../../common/protocol/inspector/state.ts';
import { type Actor, millisecond, second } from '../locks/actors.ts';
import { lockWithoutExpiry } from '../locks/warning-messages.ts';
import type { SampleTime } from '../tracker.ts';
import { holderOf, type RedisLock } from './lock.ts';
import { type Content, ownersOf } from './lock-detection.ts';

/** Time allowed between a program's SETNX and its EXPIRE. */
const expireGrace = second;
const clockTolerance = 20 * millisecond;

/** Returns the client that sent `token`, or an empty actor if the token does not identify exactly one client. */
function senderOf(lock: RedisLock, token: string): Actor {
  const senders = [
    ...lock.contenders.filter((contender) => contender.token === token),
    ...lock.callers.filter(({ tokens }) => tokens.includes(token)),
    ...lock.unreleased.filter(({ owner }) => owner.token === token),
  ].map(({ actor }) => actor);
  // A short value such as '1' does not identify a client.
  return (token.length > 6 && new Set(senders.map(({ client }) => client)).size === 1 && senders[0]) || {};
}

/** @param isInitial whether the key was found immediately after attaching to the server */
export function applySample(lock: RedisLock, content: Content, { from, to }: SampleTime, isInitial: boolean): void {
  // The sampler leaves out the fields of a large key.
  if (/^(hash|zset)$/.test(content.type) && !content.fields && lock.holds.length > 0) return;
  const owners = ownersOf(content);
  let cause: ChangeCause | undefined;
  for (const hold of lock.holds) if (!owners.some(({ token }) => token === hold.owner.token)) lock.lose(hold, to);
  if (owners.length === 0) return;
  lock.usedAt = to;
  for (const owner of owners) {
    const hold = lock.holdOf(owner.token);
    if (hold) {
      if (hold.owner.count !== owner.count) cause ??= 'seen';
      hold.owner = owner;
      continue;
    }
    const actor = senderOf(lock, owner.token);
    lock.unreleased = lock.unreleased.filter((earlier) => earlier.owner.token !== owner.token);
    lock.contenders.acquired(actor, owner.token);
    lock.add({ owner, actor, since: to });
    cause = 'acquired';
  }

  const { lease } = lock;
  const { ttlMs } = content;
  const isLonger = lease && ttlMs !== null && from + ttlMs * millisecond > lease.until + clockTolerance;
  const isShorter = lease && ttlMs !== null && to + ttlMs * millisecond < lease.earliest - clockTolerance;
  if (isLonger && !cause) {
    lock.renewals++;
    cause = 'renewed';
  }
  if (isLonger || isShorter || (ttlMs === null ? lock.withoutExpirySince === undefined : !lease)) {
    lock.setLease(ttlMs, from, to);
    cause ??= 'seen';
  }
  if (cause || !lock.isPublished) lock.publish(cause ?? 'seen', to);

  const [hold] = lock.holds;
  // A semaphore (sorted set) needs no TTL, because each member's score determines when that member expires.
  if (
    !hold ||
    hold.reportedNoExpiry ||
    lock.withoutExpirySince === undefined ||
    content.type === 'zset' ||
    !lock.isLock
  )
    return;
  const hasLeft = hold.connection !== undefined && !lock.coverage.isConnected(hold.actor.client);
  if (isInitial || hasLeft || from - lock.withoutExpirySince >= expireGrace) {
    hold.reportedNoExpiry = true;
    lock.warn(lockWithoutExpiry(lock, holderOf(hold), 'sampled', to));
  }
}
