/** Limits how many commands are decoded. The limits count commands, not CPU time, so a busy machine loses no detail. */

export interface Limit {
  readonly perSecond: number;
  readonly burst: number;
}

export const limits = {
  /** Reserved for each client, so that a load test does not hide a quiet program. */
  client: { perSecond: 200, burst: 1000 },
  /** Shared by the clients of one server. */
  server: { perSecond: 2500, burst: 2000 },
  /** For commands that may affect a lock, once the other budgets are exhausted. */
  locks: { perSecond: 2500, burst: 3000 },
} as const satisfies Record<string, Limit>;

/** An exhausted budget measures the load over this many seconds. */
const measuringSeconds = 0.5;

/**
 * A token bucket that stays closed once it is empty, until the load falls below its rate.
 * Admitting a fraction of the commands would report acquisitions without their releases.
 */
export class Budget {
  readonly #limit: Limit;
  #tokens: number;
  #updatedAt = Number.NEGATIVE_INFINITY;
  /** The commands refused since `#updatedAt`; 0 while the budget is open. */
  #refused = 0;
  #lastCommandAt = 0;

  constructor(limit: Limit) {
    this.#limit = limit;
    this.#tokens = limit.burst;
  }

  /** @param now in nanoseconds */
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
