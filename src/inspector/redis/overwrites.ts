/** Detects a write that replaces or extends the live lock of another owner. */
import { isSameTask } from '../../common/inspector/wait-graph.ts';
import { areDifferentTasks } from '../locks/contenders.ts';
import { lockOverwritten } from '../locks/warning-messages.ts';
import type { EffectOf } from './command-effects.ts';
import { type Call, type Hold, holderOf, type RedisLock } from './lock.ts';
import { identifiesOwner, withoutTime } from './lock-detection.ts';

/** Values that record an outcome instead of claiming the lock. */
const outcome = /^"?(0|false|ok|done|free|released|unlocked|completed?|finished|processed|succe\w+|failed|error)?"?$/i;

/** Returns the caller's expired acquisition, if the caller acts as though it still held the lock. */
function staleHold(lock: RedisLock, hold: Hold, token: string | undefined, call: Call): Hold | undefined {
  const { actor } = call;
  return lock.unreleased.find((lost) => {
    if (!lost.loss || lost.actor.client !== actor.client) return false;
    if (token === lost.owner.token && token !== hold.owner.token) return true;
    const retries = lock.contenders.filter((other) => other.actor.client === actor.client && other.last > lost.since);
    if (hold.write === 'replacing' || retries.length > 0) return false;
    return (
      hold.actor.client !== actor.client || (isSameTask(lost.actor, actor) && areDifferentTasks(hold.actor, actor))
    );
  });
}

/** Returns whether the caller claims the lock for itself, without having examined the holder's claim. */
function isForcedEntry(lock: RedisLock, hold: Hold, { owner, isChecked }: EffectOf<'write'>, call: Call): boolean {
  const [held, token] = [hold.owner.token, owner.token];
  if (isChecked || hold.write === 'replacing' || withoutTime(token) === withoutTime(held) || outcome.test(token))
    return false;
  const wasRefused =
    lock.contenders.filter((other) => other.token === token && !areDifferentTasks(other.actor, call.actor)).length > 0;
  // A successor can compare the token first, and a waiter can find that a deadline in the value has passed.
  const isExamined = (hold.readBy === call.actor.client && !wasRefused) || (hold.wasRead && withoutTime(held) !== held);
  if (isExamined || !lock.coverage.hasAllDetailSince(hold.since)) return false;
  const hasTokens = identifiesOwner(held) && identifiesOwner(token);
  const isKnownLock = lock.isNamedAsLock ? lock.attempts > 0 || (hasTokens && !!lock.lease) : hasTokens && wasRefused;
  // An unidentified client may be another pooled connection of the holder.
  const pids = [hold.connection?.client.pid, call.connection.client.pid];
  const isOtherProcess = hold.actor.client !== call.actor.client && !pids.includes(undefined);
  const isOtherTask = areDifferentTasks(hold.actor, call.actor) && (wasRefused || hold.write === 'plain');
  return isKnownLock && (isOtherProcess || isOtherTask);
}

/**
 * Warns if a command overwrote another owner's lock, and returns whether it did. Call this before applying the command.
 * @param write the new value, or undefined if the command only changed the TTL
 */
export function reportOverwrite(lock: RedisLock, write: EffectOf<'write'> | undefined, call: Call): boolean {
  const [hold] = lock.holds;
  if (!hold || !lock.isLock || hold.owner.shared || hold.isLeftToExpire || hold.forced) return false;
  const isLive = call.time < (lock.lease?.earliest ?? Infinity) && lock.coverage.isConnected(hold.actor.client);
  // A reply can be late, but two unconditional writes conflict in either order.
  const isKnown = hold.write
    ? !lock.hasUnknownCalls && lock.coverage.isCompleteSince(hold.since)
    : lock.isCertain(hold) && hold.since < call.sent;
  const token = write?.owner.token;
  const isHandover = token !== hold.owner.token && write && call.args.includes(hold.owner.token);
  if (!isLive || !isKnown || isHandover) return false;
  const stale = staleHold(lock, hold, token, call);
  if (!(stale || (write && isForcedEntry(lock, hold, write, call))) || call.isRaced()) return false;
  if (stale) lock.reportLoss(stale, call);
  lock.warn(lockOverwritten(lock, holderOf(hold), { ...call, token }, !stale));
  return true;
}
