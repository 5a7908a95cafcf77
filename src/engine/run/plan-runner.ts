/** The engine's entry point. Starts the servers that test plans need and runs the plans, in parallel as far as the machine allows. */
import type { HistoryEvent, RunHeader, Verdict } from '../../protocol/history.ts';
import type { Runtime } from '../../runtimes/runtime.ts';
import { KeptClients } from '../kept-clients.ts';
import { thisMachine } from '../pace.ts';
import { Run, type RunRequest } from '../run.ts';
import { Services, type ServicesOptions } from '../services.ts';
import { type Company, SideBySide } from '../side-by-side.ts';

export interface Evidence {
  readonly verdict: Verdict;
  readonly header: RunHeader;
  readonly events: readonly HistoryEvent[];
}

export class PlanRunner {
  /** The primary server set, whose status `options.changed` receives. Parallel runs get additional sets. */
  readonly servers: Services;
  readonly scheduler: SideBySide;
  readonly #log: (line: string) => void;
  readonly #trusted = new KeptClients();

  /** @param newRuntime called once for each server set */
  constructor(newRuntime: () => Promise<Runtime>, options: ServicesOptions = { log: () => {} }) {
    const { log } = options;
    const more = (): Services => new Services({ ...options, changed: () => {} });
    this.#log = log;
    this.servers = new Services(options);
    this.scheduler = new SideBySide({ machine: thisMachine, first: this.servers, more, another: newRuntime, log });
  }

  /**
   * Runs a plan on servers that no other run is using. The duration, in milliseconds, excludes the wait for them.
   * @param searched a pool through which processes under test are reused
   * @throws HumanError if the servers cannot start; the signal's reason if it aborts before the run begins
   */
  run(request: RunRequest, company?: Company, searched?: KeptClients): Promise<Evidence & { duration: number }> {
    const options = { ...request, kept: { ours: this.#trusted, searched }, log: this.#log };
    return this.scheduler.play(
      request.plan.servers,
      request.signal,
      async (services, alone) => {
        const began = performance.now();
        const { promise: header, resolve: onHeader } = Promise.withResolvers<RunHeader>();
        const events: HistoryEvent[] = [];
        const run = new Run({ ...options, services, alone, onHeader, onEvents: (batch) => events.push(...batch) });
        const verdict = await run.play();
        return { verdict, header: await header, events, duration: Math.round(performance.now() - began), ...run.ended };
      },
      company,
    );
  }

  /** Kills the processes that are waiting for another run. */
  stopIdleProcesses(): Promise<void> {
    return this.#trusted.close();
  }

  /** Stops all servers and idle processes. A later run starts new ones. */
  async close(): Promise<void> {
    await Promise.all([this.stopIdleProcesses(), this.scheduler.close(), this.servers.close()]);
  }
}
