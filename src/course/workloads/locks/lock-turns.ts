/** Drives lock clients. In one turn, a client acquires the lock, works, writes and releases the lock. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Completion } from '../../../common/protocol/history.ts';
import type { Stage } from '../../../engine/stage/stage.ts';
import { StallDetector, type StallOptions } from './stall-detection.ts';

export interface LockSetup extends StallOptions {
  /** The servers that store the lock. */
  readonly services: readonly string[];
  /** The usual lease in milliseconds, or 0 for a session-based lock. */
  readonly lease: number;
  /** The time until the lock expires when its holder is unreachable, in milliseconds. */
  readonly expiry: number;
  /** Whether each holder writes to a protected store. */
  readonly writes: boolean;
  /** Whether a holder must keep its lease for as long as it works. */
  readonly renews: boolean;
  /** The lock server's replica, which a failover promotes. */
  readonly follower?: string | undefined;
}

/** Work of this many milliseconds lets a watchdog renew the usual lease, and lets other clients join the queue. */
export const longWork = 420;
/** A write that throws is retried, because the client may still be reconnecting. */
const writeRetries = { count: 4, interval: 150 };

export class LockTurns {
  readonly stall: StallDetector;
  readonly crashed = new Set<string>();
  readonly #stage: Stage;
  readonly #lock: LockSetup;
  #written = 0;

  constructor(stage: Stage, lock: LockSetup) {
    this.#stage = stage;
    this.#lock = lock;
    this.stall = new StallDetector(stage, lock);
    stage.listen((event) => {
      if (event.type === 'life' && event.phase === 'exit') this.crashed.add(event.of);
    });
  }

  /**
   * Returns whether every operation of the turn succeeded.
   * @param work Called when the client holds the lock. Returns how long to work, in milliseconds.
   */
  async take(name: string, work: () => number | Promise<number>, lease = this.#lock.lease): Promise<boolean> {
    if ((await this.#invoke(name, 'acquire', lease)) !== 'ok') return false;
    const ms = await work();
    if (ms >= longWork) await this.#write(name);
    if (ms > 0) await this.#invoke(name, 'work', Math.round(ms));
    const wrote = await this.#write(name);
    return (await this.#invoke(name, 'release')) === 'ok' && wrote;
  }

  async #write(name: string): Promise<boolean> {
    for (let retry = 0; this.#lock.writes; retry++) {
      const outcome = await this.#invoke(name, 'write', `${name}’s ${++this.#written}`);
      if (outcome !== 'info' || retry === writeRetries.count) return outcome === 'ok';
      await delay(writeRetries.interval);
    }
    return true;
  }

  /** Returns undefined if the client has crashed, or if the run has stalled or ended. */
  async #invoke(name: string, operation: string, value?: unknown): Promise<Completion['type'] | undefined> {
    if (this.crashed.has(name) || this.stall.isStalled) return undefined;
    const { op } = this.#stage.client(name).invoke(operation, this.#lock.key, value);
    return (await this.stall.completionOf(op))?.type;
  }
}
