/**
 * Tracks session validity with a local clock, since a disconnected client cannot learn that its session has expired.
 */
import type { SessionState } from '../../../common/learner-api/api.ts';

/**
 * The clock for one session. The server restarts the session timeout whenever it receives a request. This clock starts
 * the timeout earlier, at the moment when the client sent the last acknowledged request. As a result, the session never
 * expires on the server while the client still considers it valid. All times are `performance.now()` values in
 * milliseconds.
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
   * The time when the client starts treating the server as unreachable. Like the official client, this client waits for
   * two-thirds of the session timeout.
   */
  get suspectAt(): number {
    return this.#sent + (this.#timeout * 2) / 3;
  }

  at(now: number): SessionState {
    if (now >= this.validUntil) return 'lost';
    return now >= this.suspectAt ? 'suspended' : 'connected';
  }
}
