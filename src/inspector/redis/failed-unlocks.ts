/**
 * Detects a release that the holder's own process sent under the wrong identity. A caller that has itself tried to
 * acquire the lock is only cleaning up: after a refusal, an earlier release or an expired lease.
 */
import { isSameTask } from '../../common/inspector/wait-graph.ts';
import { second } from '../locks/actors.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import { type FailedUnlock, unlockFailed } from '../locks/warning-messages.ts';
import type { Effect, EffectOf } from './command-effects.ts';
import { type Call, type Hold, holderOf, type RedisLock } from './lock.ts';
import { threadOf } from './lock-detection.ts';

/** Time allowed for the real owner to release the lock. */
const grace = 2 * second;
const missingToken = /^(|null|nil|none|undefined|false)$/i;

export class FailedUnlocks {
  /** The tokens that were used in recent attempts to acquire each lock. */
  readonly #attempts = new BoundedMap<string, true>(10_000);
  /** Tokens whose last attempt failed. A lock on several keys then releases even the keys that it never tried. */
  readonly #refused = new BoundedMap<string, true>(1000);
  readonly #suspects = new BoundedMap<Hold, { readonly lock: RedisLock; readonly unlock: FailedUnlock }>(200);

  /** Call this after the effect has been applied. */
  observe(lock: RedisLock, effect: Effect, call: Call): void {
    if (effect.type === 'miss') return this.#missed(lock, effect, call);
    if (effect.type !== 'acquire' && effect.type !== 'refuse') return;
    const { token } = effect.owner;
    lock.attempts++;
    this.#attempts.set(`${lock.id}\0${token}`, true);
    if (effect.type === 'refuse') this.#refused.set(token, true);
    else this.#refused.delete(token);
  }

  #missed(lock: RedisLock, { tokens = [], releaseToken }: EffectOf<'miss'>, { actor, sent, time }: Call): void {
    const hold = lock.holds.find((one) => one.actor.client === actor.client && one.connection && one.since < sent);
    if (!hold || hold.hasFailedUnlock || hold.owner.kind === 'semaphore' || !lock.isCertain(hold)) return;
    const hasTried = (token: string): boolean => this.#refused.has(token) || this.#attempts.has(`${lock.id}\0${token}`);
    if (!lock.content(time) || tokens.some((token) => lock.holdOf(token) || (token.length > 6 && hasTried(token))))
      return;
    const token = releaseToken?.(hold.owner.token);
    if (token === undefined || hasTried(token) || (missingToken.test(token) && lock.attempts > 1)) return;
    const caller = { ...actor, task: threadOf(token) ?? actor.task };
    const refusals = lock.contenders.filter(
      (other) => other.actor.client === caller.client && isSameTask(other.actor, caller) === true,
    );
    if (refusals.length > 0) return;
    hold.hasFailedUnlock = true;
    this.#suspects.set(hold, { lock, unlock: { actor: caller, token, time } });
  }

  /** Reports the locks that stayed held for the grace period, until they expired, or until their holder left. */
  check(now: number): void {
    for (const [hold, { lock, unlock }] of this.#suspects) {
      const isHeld = lock.holds.includes(hold);
      const mayRelease = now - unlock.time < grace && lock.coverage.isConnected(hold.actor.client);
      if (isHeld && (mayRelease || lock.pending > 0)) continue;
      this.#suspects.delete(hold);
      if (isHeld ? lock.coverage.isCompleteSince(unlock.time) : hold.loss)
        lock.warn(unlockFailed(lock, holderOf(hold), unlock, hold.loss ?? now));
    }
  }
}
