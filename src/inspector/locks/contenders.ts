/** Infers the waiters of one lock from failed attempts to acquire it. */

import { isSameTask } from '../../common/inspector/wait-graph.ts';
import type { Waiter } from '../../common/protocol/inspector/records.ts';
import { type Actor, lockLimits, millisecond, second } from './actors.ts';
import { BoundedMap } from './bounded-map.ts';

/** The maximum interval between retries. Attempts that are further apart are treated as independent try-lock calls. */
const maxRetryInterval = 6 * second;

export interface Contender {
  readonly actor: Actor;
  /**
   * The token that the contender sent. Some tasks generate a new token for every attempt. Their attempts are grouped
   * into a single entry whose token is undefined.
   */
  readonly token: string | undefined;
  readonly since: number;
  attempts: number;
  last: number;
  retryingUntil: number;
  /** Time until which the contender is assumed to be waiting for a notification instead of polling. */
  parkedUntil: number;
}

/**
 * Returns whether the token names the actor's thread, as Redisson tokens do. Such a token identifies the thread even if
 * the process behind a pooled connection is unknown. A thread ID from a driver hook is unique only within its client.
 */
const namesThread = ({ task }: Actor, token = ''): boolean =>
  task !== undefined && task === `thread:${/:(-?\d+)(?::write)?$/.exec(token)?.[1]}`;
const idOf = (actor: Actor, token?: string): string =>
  `${namesThread(actor, token) ? '' : actor.client}\0${actor.task}\0${token}`;

export class Contenders {
  readonly #all = new BoundedMap<string, Contender>(lockLimits.partiesPerLock);

  get size(): number {
    return this.#all.size;
  }

  refused(actor: Actor, token: string, time: number): Contender {
    if (this.#all.has(idOf(actor, token))) this.#all.delete(idOf(actor));
    else if (!namesThread(actor, token)) this.#count(actor, undefined, time);
    return this.#count(actor, token, time);
  }

  #count(actor: Actor, token: string | undefined, time: number): Contender {
    const id = idOf(actor, token);
    const known = this.#all.get(id);
    const contender = known ?? { actor, token, since: time, attempts: 0, last: time, retryingUntil: 0, parkedUntil: 0 };
    const interval = time - contender.last;
    // Nearly simultaneous attempts with different tokens come from concurrent tasks, so do not count them as retries.
    if (known && token === undefined && interval < 2 * millisecond) return contender;
    contender.last = time;
    if (++contender.attempts >= (token === undefined ? 3 : 2))
      contender.retryingUntil = time + Math.max(second, 2.5 * Math.min(interval, maxRetryInterval));
    this.#all.set(id, contender);
    return contender;
  }

  acquired(actor: Actor, token: string): void {
    if (this.size === 0) return;
    this.#all.delete(idOf(actor));
    this.#all.delete(idOf(actor, token));
    this.remove(
      (other) => other.actor.client === actor.client && other.token === token && !areDifferentTasks(other.actor, actor),
    );
  }

  filter(wanted: (contender: Contender) => boolean): Contender[] {
    return [...this.#all.values()].filter(wanted);
  }

  remove(unwanted: (contender: Contender) => boolean): void {
    for (const [id, contender] of this.#all) if (unwanted(contender)) this.#all.delete(id);
  }

  /** Returns the clients that appear to be waiting for the lock. Also removes clients that have stopped retrying. */
  waiters(now: number): Waiter[] {
    if (this.size === 0) return [];
    const isWaiting = (contender: Contender): boolean => Math.max(contender.retryingUntil, contender.parkedUntil) > now;
    this.remove((contender) => !isWaiting(contender) && now - contender.last > maxRetryInterval);
    const waiting = this.filter(isWaiting);
    const withToken = new Set(waiting.filter(({ token }) => token !== undefined).map(({ actor }) => idOf(actor)));
    return waiting
      .filter(({ actor, token }) => token !== undefined || !withToken.has(idOf(actor)))
      .map(({ actor, since }) => ({ ...actor, since, inferred: true }))
      .sort((a, b) => a.since - b.since);
  }
}

export const areDifferentTasks = (a: Actor, b: Actor): boolean => isSameTask(a, b) === false;
