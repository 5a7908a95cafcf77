/**
 * Limits the rate of command decoding. The limits are based on command counts rather than CPU time, so machine load
 * does not affect how much traffic is reported.
 */

export interface Limit {
  readonly perSecond: number;
  readonly burst: number;
}

export const limits = {
  /** The budget reserved for each client, so that a load test cannot hide the traffic from a less active program. */
  client: { perSecond: 200, burst: 1000 },
  /** The budget shared by all of a server's clients. */
  server: { perSecond: 2500, burst: 2000 },
  /** An extra budget for commands that may affect a lock. It is used after the other budgets are exhausted. */
  locks: { perSecond: 2500, burst: 3000 },
} as const satisfies Record<string, Limit>;

/** The interval between load measurements while a budget is exhausted, in seconds. */
const measuringSeconds = 0.5;

/**
 * A token bucket. Once it is empty, it rejects every command until the load falls below the refill rate. If it admitted
 * some of the commands, the Inspector could see a lock being acquired but miss the release.
 */
export class Budget {
  readonly #limit: Limit;
  #tokens: number;
  #updatedAt = Number.NEGATIVE_INFINITY;
  /** Number of commands rejected since `#updatedAt`, or 0 if the budget is not exhausted. */
  #refused = 0;
  #lastCommandAt = 0;

  constructor(limit: Limit) {
    this.#limit = limit;
    this.#tokens = limit.burst;
  }

  /** @param now the current time in nanoseconds */
  take(now: number): boolean {
    if (now - this.#lastCommandAt >= measuringSeconds * 1e9) this.#refused = 0;
    this.#lastCommandAt = now;
    if (this.#refused > 0 && now - this.#updatedAt < measuringSeconds * 1e9) {
      this.#refused++;
      return false;
    }
    const earned = ((now - this.#updatedAt) / 1e9) * this.#limit.perSecond;
    this.#updatedAt = now;
    if (this.#refused <= earned) this.#tokens = Math.min(this.#limit.burst, this.#tokens + earned);
    this.#refused = this.#tokens < 1 ? 1 : 0;
    if (this.#refused > 0) return false;
    this.#tokens--;
    return true;
  }
}
