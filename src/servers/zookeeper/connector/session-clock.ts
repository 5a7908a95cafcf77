/**
 * Tracks session validity with a local clock, since a disconnected client cannot learn that its session has expired.
 */
import type { SessionState } from '../../../learner-api/api.ts';

/**
 * The clock for one session. The server measures the session timeout from the last request it received. This clock
 * measures from when the last acknowledged request was sent, which is earlier, so the client never considers a session
 * valid for longer than the server does. All times are `performance.now()` values in milliseconds.
 */
export class SessionClock {
  #timeout: number;
  #sent: number;

  /** @param sent The send time of the first request that received a response. */
  constructor(timeout: number, sent: number) {
    this.#timeout = timeout;
    this.#sent = sent;
  }

  /** The earliest time at which a server could expire the session. */
  get validUntil(): number {
    return this.#sent + this.#timeout;
  }

  /** Records a response to a request that was sent at the given time. */
  recordResponse(sent: number): void {
    this.#sent = Math.max(this.#sent, sent);
  }

  /** The time of the next ping. Regular pings distinguish an unresponsive server from an idle connection. */
  get pingAt(): number {
    return this.#sent + this.#timeout / 6;
  }

  /**
   * The time at which the server is presumed unreachable. As in the official client, this is two-thirds of the way to
   * the timeout.
   */
  get suspectAt(): number {
    return this.#sent + (this.#timeout * 2) / 3;
  }

  at(now: number): SessionState {
    if (now >= this.validUntil) return 'lost';
    return now >= this.suspectAt ? 'suspended' : 'connected';
  }
}
