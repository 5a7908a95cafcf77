/** Whether a session can still be alive, by our own clock: what the server thinks we cannot know while we do not hear it. */
import type { SessionState } from '../../../learner-api/api.ts';

/**
 * The clock of one session. A server counts the session timeout from the last request it got. The last that we know it
 * got is the last that was answered, and it got it after we sent it: so counted from there we never believe in a session
 * for longer than the server does. All times are of `performance.now()`, ms.
 */
export class SessionClock {
  #timeout: number;
  #sent: number;

  /** @param sent when the first request that was answered was sent */
  constructor(timeout: number, sent: number) {
    this.#timeout = timeout;
    this.#sent = sent;
  }

  /** Until when no server can have ended the session. */
  get validUntil(): number {
    return this.#sent + this.#timeout;
  }

  /** A request sent then was answered. */
  recordResponse(sent: number): void {
    this.#sent = Math.max(this.#sent, sent);
  }

  /** The server's word is asked for so often, so that silence means something. */
  get pingAt(): number {
    return this.#sent + this.#timeout / 6;
  }

  /** By the clock alone: a client takes a server for gone at two thirds of the timeout, as ZooKeeper's own does. */
  get suspectAt(): number {
    return this.#sent + (this.#timeout * 2) / 3;
  }

  at(now: number): SessionState {
    if (now >= this.validUntil) return 'lost';
    return now >= this.suspectAt ? 'suspended' : 'connected';
  }
}
