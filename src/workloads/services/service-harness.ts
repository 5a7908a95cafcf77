/**
 * The base class for lab harnesses. A harness runs long-lived services and tracks the latest state reported by each
 * server.
 */

import type { Operation, Stage } from '../../engine/stage/stage.ts';
import type { ServerState } from '../../protocol/history.ts';
import { rowOf } from './table-rows.ts';

export class ServiceHarness {
  protected readonly stage: Stage;
  /** The latest reported states. Each map key combines a server ID and a state key, as in 'orders orders/order-1'. */
  protected readonly latestStates = new Map<string, ServerState>();
  /** Running services, by process name. */
  readonly #running = new Map<string, Operation>();

  constructor(stage: Stage) {
    this.stage = stage;
    stage.listen((event) => {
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

  /** Kills and restarts a process, which loses all of its in-memory state. */
  async restart(process: string): Promise<void> {
    this.#running.delete(process);
    await this.stage.fault('kill', process);
    await this.stage.heal('kill', process);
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
