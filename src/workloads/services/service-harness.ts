/** The base class of lab harnesses: runs long-lived services and tracks the latest state that the servers reported. */

import type { Operation, Stage } from '../../engine/stage/stage.ts';
import type { ServerState } from '../../protocol/history.ts';
import { rowOf } from './table-rows.ts';

export class ServiceHarness {
  protected readonly stage: Stage;
  /** The latest state, by server and key: 'orders orders/order-1'. */
  protected readonly latestStates = new Map<string, ServerState>();
  /** Services that run, by process. */
  readonly #running = new Map<string, Operation>();

  constructor(stage: Stage) {
    this.stage = stage;
    stage.listen((event) => {
      if (event.type === 'state') this.latestStates.set(`${event.service} ${event.key}`, event as ServerState);
    });
  }

  /** The current rows of a table. */
  protected rows<Row>(table: string): Row[] {
    return [...this.latestStates.values()].flatMap((state) => rowOf<Row>(table, state) ?? []);
  }

  /** Has a relay or a consumer run from now on. */
  startService(process: string): Operation {
    const running = this.stage.client(process).ask('run', {});
    this.#running.set(process, running);
    return running;
  }

  /** Kills a process and starts it again: it knows only what its servers know. */
  async restart(process: string): Promise<void> {
    this.#running.delete(process);
    await this.stage.fault('kill', process);
    await this.stage.heal('kill', process);
  }

  /**
   * Resolves when the servers' word is such that `holds`.
   * @throws HumanError 'threw' when a service that runs does not any more; 'scene-stuck' when it does not come to that
   */
  async waitUntil(holds: () => boolean, what: string): Promise<void> {
    const fallen = [...this.#running.values()].map(async (running) => {
      // That it runs on is as it should be.
      await running.done.catch(() => new Promise<never>(() => {}));
      await running.ok();
      return new Promise<never>(() => {});
    });
    await Promise.race([this.stage.waitForState(what, holds), ...fallen]);
  }
}
