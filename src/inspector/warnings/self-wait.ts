/**
 * Finds threads that wait for their own locks. A thread can pass a connection to another one, and some programs have no
 * known threads, so the way in which a wait ends can still refute or confirm the diagnosis.
 */

import {
  isDatabaseSession,
  isSameTask,
  isSameThread,
  isStandby,
  type Party,
  serverOf,
  stateSince,
  type WaitEdge,
} from '../../common/inspector/wait-graph.ts';
import { analyzeCommand } from '../../common/sql/analyze.ts';
import { type CallSite, framesOf, maxStackFrames } from '../../common/verdicts/call-stack.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import type { Command, Reply } from '../traffic.ts';
import type { Condition, Conditions } from './conditions.ts';
import { type SelfWait, selfWait } from './self-wait-messages.ts';
import { isReader, sessionKey, type Waits } from './waits.ts';

/** In nanoseconds. The wait is a little shorter than the common lock timeout of two seconds. */
const thresholds = { wait: 1.7e9, nextStep: 0.5e9 } as const;
const minRetries = 2;
const suspectLimit = 50;

interface Suspect extends SelfWait {
  seen: number;
  retries: number;
  lastRetry: number;
  /** When the blocked statement returned, or the thread went on to other code. */
  ended?: number;
  /** The first thing that the holder's session did after the wait began. */
  holderStep?: 'rollback' | 'other';
  /** The warning that currently describes the wait. */
  condition?: Condition | undefined;
}

const placeOf = (site: CallSite | undefined): string =>
  framesOf(site)
    .map(({ file, line }) => `${file}:${line}`)
    .join();

const threadOf = ({ client, task }: Pick<Party['actor'], 'client' | 'task'>): string => `${client} ${task}`;

const isPolled = (party: Party): boolean =>
  party.role === 'waiter' && ['string', 'hash', 'semaphore'].includes(party.lock.kind);

/** Without a known thread, a statement that directly follows the holder's last one may come from the same code. */
function follows(waiter: Party, holder: Party): boolean {
  const delay = stateSince(waiter) - stateSince(holder);
  const isNext = delay >= 0 && delay < thresholds.nextStep;
  return isNext && isDatabaseSession(waiter) && isSameTask(waiter.actor, holder.actor) !== false;
}

function mayBeOwn(waiter: Party, holder: Party): boolean {
  if (waiter.actor.client === undefined || waiter.actor.client !== holder.actor.client) return false;
  if (holder.role === 'transaction') return holder.actor.state === 'idle-in-transaction';
  if (holder.role !== 'holder' || waiter.role !== 'waiter') return false;
  const { kind, holders, renewals } = holder.lock;
  if (kind === 'advisory') return true;
  if (isStandby(waiter) || waiter.actor.session !== holder.actor.session) return false;
  if (isReader(holder)) return true;
  // Any holder of a semaphore can make room, and a leader renews the key that it failed to set.
  if (!holders.every((one) => isSameThread(one, waiter.actor)) || (kind === 'string' && renewals > 0)) return false;
  // A scheduler retries from the place where it acquired the key. A duplicate-request guard does so for any caller,
  // at the same depth, whereas a nested acquisition is deeper.
  const [first, again] = [holder.actor, waiter.actor].map((actor) =>
    framesOf(actor).length === maxStackFrames
      ? placeOf(actor)
      : `${placeOf({ line: actor.line })} ${framesOf(actor).length}`,
  );
  return first !== again;
}

export class SelfWaits {
  readonly #conditions: Conditions;
  readonly #suspects = new Map<string, Suspect>();
  /** The threads that are blocked in a Redis command. */
  readonly #parked = new BoundedMap<string, true>(suspectLimit);
  readonly #refuted: (edge: WaitEdge, time: number) => void;

  /** @param refuted receives a wait whose lock another thread released */
  constructor(conditions: Conditions, refuted: (edge: WaitEdge, time: number) => void) {
    this.#conditions = conditions;
    this.#refuted = refuted;
  }

  /** Returns the holders whose own threads wait for them, including those that are about to be reported. */
  check(waits: Waits, waiters: readonly Party[], now: number): Set<Party> {
    const holders = new Set<Party>();
    for (const waiter of waiters) {
      const pathTo = (test: (holder: Party) => boolean): WaitEdge[] | undefined =>
        waits.path(
          waiter,
          (edge) => test(edge.resource) && mayBeOwn(waiter, edge.resource) && !waits.isAmbiguous(edge),
        );
      const own = waiter.actor.task ? pathTo(({ actor }) => isSameThread(actor, waiter.actor)) : undefined;
      const mayFollow = waiter.actor.client && waiters.length <= suspectLimit && this.#suspects.size < suspectLimit;
      const path = own ?? (mayFollow ? pathTo((holder) => follows(waiter, holder)) : undefined);
      const holder = path?.at(-1)?.resource;
      if (!path || !holder) continue;
      const key = `self ${sessionKey(waiter)} ${waiter.actor.task} ${stateSince(waiter)} ${holder.actor.since}`;
      const isThread = own !== undefined;
      const suspect = this.#suspects.get(key) ?? {
        waiter,
        holder,
        path,
        isThread,
        seen: now,
        retries: 0,
        lastRetry: 0,
      };
      this.#suspects.set(key, suspect);
      suspect.seen = now;
      if (!isThread || suspect.holderStep || suspect.ended) continue;
      holders.add(holder);
      // A client that polls is listed as a waiter for some time after it has given up.
      const polls = isPolled(waiter) && !this.#parked.has(threadOf(waiter.actor));
      if (polls && suspect.retries < minRetries) continue;
      if ((polls ? suspect.lastRetry : now) - stateSince(waiter) < thresholds.wait) continue;
      suspect.condition = this.#conditions.found(key, 0, () => selfWait(suspect, now));
    }
    for (const [key, { seen }] of this.#suspects) if (now - seen > 2 * thresholds.nextStep) this.#suspects.delete(key);
    return holders;
  }

  /** Notes the warning about a holder with a single waiter. A self-wait that is confirmed later takes its place. */
  reported(holder: Party, condition: Condition | undefined): void {
    for (const suspect of this.#suspects.values()) {
      if (!suspect.isThread && sessionKey(suspect.holder) === sessionKey(holder)) suspect.condition = condition;
    }
  }

  command({ connection, origin, operation, args, time }: Command): void {
    if (operation === 'redis.blpop') this.#parked.set(threadOf({ ...origin, client: connection.client.id }), true);
    for (const suspect of this.#suspects.values()) {
      const { waiter, holder, ended, condition } = suspect;
      if (connection.client.id !== waiter.actor.client || connection.server !== serverOf(waiter)) continue;
      if (!isDatabaseSession(waiter)) {
        if (ended && condition && holder.role === 'holder') {
          // A Redisson request that continues after its thread has moved on was asynchronous, unless the code runs again.
          const isRetry = !origin?.line || placeOf(origin) === placeOf(waiter.actor);
          const continues = isRetry && args.includes(holder.lock.name) && args.includes(`${holder.actor.token}:write`);
          if (continues) this.#conditions.conclude(condition, undefined);
          if (continues || placeOf(origin) === placeOf(holder.actor)) suspect.condition = undefined;
        }
        if (origin?.task !== waiter.actor.task) continue;
        if (placeOf(origin) === placeOf(waiter.actor)) {
          suspect.retries++;
          suspect.lastRetry = time;
        } else if (!isPolled(waiter)) suspect.ended = time;
      } else if (connection.session === holder.actor.session && !suspect.holderStep) {
        suspect.holderStep = analyzeCommand({ operation, value: args }).step === 'rollback' ? 'rollback' : 'other';
        // The holder was idle for the whole wait, and cleaned up as soon as the waiter gave up.
        const cleansUp = suspect.holderStep === 'rollback' || holder.role === 'holder';
        if (suspect.isThread || ended === undefined || !cleansUp || time - ended > thresholds.nextStep / 2) continue;
        if (ended - stateSince(waiter) < thresholds.wait) continue;
        if (condition) this.#conditions.conclude(condition, undefined);
        this.#conditions.past(selfWait(suspect, time));
        for (const other of this.#suspects.values()) if (other.holder.id === holder.id) other.holderStep = 'other';
      }
    }
  }

  reply({ connection, operation, origin }: Command, { time, error }: Reply): void {
    if (operation === 'redis.blpop') this.#parked.delete(threadOf({ ...origin, client: connection.client.id }));
    for (const suspect of this.#suspects.values()) {
      const { waiter, condition, path } = suspect;
      const isWaiter = connection.session === waiter.actor.session && connection.server === serverOf(waiter);
      if (!isWaiter || !isDatabaseSession(waiter) || suspect.ended) continue;
      suspect.ended = time;
      // A rollback refutes nothing, because that is how a watchdog ends a real self-wait.
      if (!suspect.isThread || !condition || error || suspect.holderStep !== 'other') continue;
      this.#conditions.conclude(condition, undefined);
      this.#refuted(path.at(-1) as WaitEdge, time);
    }
  }
}
