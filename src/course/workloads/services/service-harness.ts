/**
 * The base class for lab harnesses. A harness runs long-lived services and tracks the latest state reported by each
 * server.
 */

import { setTimeout as delay } from 'node:timers/promises';
import type { ServerState } from '../../../common/protocol/history.ts';
import type { CrashPoint } from '../../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../../engine/stage/stage.ts';
import { rowOf } from './table-rows.ts';

/** How long to wait for a command that an operation sends after it has returned, in milliseconds. */
const backgroundDelay = 500;
/** The maximum number of retries after a fault. Each broken connection in a pool can fail one request. */
const maxRetries = 8;
/** The delay before a retry, in milliseconds. */
const retryDelay = 100;

export class ServiceHarness {
  protected readonly stage: Stage;
  /** The latest reported states. Each map key combines a server ID and a state key, as in 'orders orders/order-1'. */
  protected readonly latestStates = new Map<string, ServerState>();
  /** Running services, by process name. */
  readonly #running = new Map<string, Operation>();
  #hadFault = false;

  constructor(stage: Stage) {
    this.stage = stage;
    stage.listen((event) => {
      this.#hadFault ||= event.type === 'fault';
      if (event.type === 'state') this.latestStates.set(`${event.service} ${event.key}`, event as ServerState);
    });
  }

  /** Returns the current rows of a table. */
  protected rows<Row>(table: string): Row[] {
    return [...this.latestStates.values()].flatMap((state) => rowOf<Row>(table, state) ?? []);
  }

  /** Starts a long-running service, such as a relay or a consumer. */
  startService(process: string): Operation {
    const running = this.stage.client(process).ask('run', {});
    this.#running.set(process, running);
    return running;
  }

  /** Starts the services in order, and returns the harness. */
  withServices(...processes: readonly string[]): this {
    for (const process of processes) this.startService(process);
    return this;
  }

  /** Kills and restarts a process, which loses all of its in-memory state. */
  async restart(process: string): Promise<void> {
    this.#running.delete(process);
    await this.stage.fault('kill', process);
    await this.stage.heal('kill', process);
  }

  /**
   * Returns whether an operation reaches any of the crash points, either before it returns or in the background shortly
   * afterward. If it does not, the points are removed.
   */
  async reachesAny(points: readonly CrashPoint[], during: Operation): Promise<boolean> {
    const over = during.done.then(() => this.sleep(this.stage.faultless ? 0 : backgroundDelay)).then(() => false);
    const isReached = await Promise.race([...points.map(({ hit }) => hit), over]);
    if (!isReached) for (const point of points) point.release();
    return isReached;
  }

  /**
   * Waits for a request to succeed. After a fault, a failed request is retried, because even correct code finds out
   * that a connection is broken only by using it.
   * @param retry sends the nth retry, starting at 1
   * @throws HumanError if the last attempt fails.
   */
  protected async retryUntilOk(first: Operation, retry: (nth: number) => Operation): Promise<void> {
    let attempt = first;
    for (let nth = 1; nth <= maxRetries && (await attempt.done).type !== 'ok' && this.#hadFault; nth++) {
      await this.sleep(retryDelay);
      attempt = retry(nth);
    }
    await attempt.ok();
  }

  /** Waits without keeping the process alive after the run. Rejects if the run is aborted. */
  protected sleep(ms: number): Promise<void> {
    return delay(ms, undefined, { signal: this.stage.signal, ref: false });
  }

  /**
   * Waits until the observed server state satisfies `condition`.
   * @throws HumanError 'threw' if a running service fails, or 'scene-stuck' if the condition is not met in time.
   */
  async waitUntil(condition: () => boolean, what: string): Promise<void> {
    const failures = [...this.#running.values()].map(async (running) => {
      // Services are expected to keep running, so ignore a timeout here.
      await running.done.catch(() => new Promise<never>(() => {}));
      await running.ok();
      return new Promise<never>(() => {});
    });
    await Promise.race([this.stage.waitForState(what, condition), ...failures]);
  }
}
