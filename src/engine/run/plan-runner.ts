/**
 * The engine's entry point. It starts the required servers and runs test plans. Plans run in parallel if the machine
 * has enough capacity.
 */
import type { HistoryEvent, RunHeader, Verdict } from '../../common/protocol/history.ts';
import type { Runtime } from '../../servers/runtimes/runtime.ts';
import { RunCoverage } from '../coverage/run-coverage.ts';
import { ProcessPool } from '../processes/process-pool.ts';
import { thisMachine } from '../scheduling/concurrency-limit.ts';
import { type Parallelism, RunScheduler } from '../scheduling/run-scheduler.ts';
import { ServerSet, type ServerSetOptions } from '../servers/server-set.ts';
import { Run, type RunRequest } from './run.ts';

export interface RunResult {
  readonly verdict: Verdict;
  readonly header: RunHeader;
  /** Whether the plan allows time skips, but they would have been inconsistent. */
  readonly declinedTimeSkip?: boolean;
  readonly events: readonly HistoryEvent[];
  /** Present if coverage was requested and the code under test can be measured. */
  readonly coverage?: RunCoverage | undefined;
}

export class PlanRunner {
  /**
   * The primary server set. Its status changes are reported to `options.changed`. Parallel runs use additional server
   * sets.
   */
  readonly servers: ServerSet;
  readonly scheduler: RunScheduler;
  readonly #log: (line: string) => void;
  readonly #trusted = new ProcessPool();

  /** @param newRuntime Called once for each server set. */
  constructor(newRuntime: () => Promise<Runtime>, options: ServerSetOptions = { log: () => {} }) {
    const { log } = options;
    const more = (): ServerSet => new ServerSet({ ...options, changed: () => {} });
    this.#log = log;
    this.servers = new ServerSet(options);
    this.scheduler = new RunScheduler({ machine: thisMachine, first: this.servers, more, another: newRuntime, log });
  }

  /**
   * Runs a plan with exclusive use of its servers. The returned duration is in milliseconds and excludes time spent
   * waiting for servers.
   * @param searched A pool that allows the processes under test to be reused across runs.
   * @throws HumanError if the servers cannot start.
   * @throws The signal's reason if the signal is aborted before the run begins.
   */
  run(
    request: RunRequest,
    parallelism?: Parallelism,
    searched?: ProcessPool,
  ): Promise<RunResult & { duration: number }> {
    const options = { ...request, kept: { trusted: this.#trusted, searched }, log: this.#log };
    return this.scheduler.schedule(
      request.plan.servers,
      request.signal,
      async (services, alone) => {
        const began = performance.now();
        const { promise: header, resolve: onHeader } = Promise.withResolvers<RunHeader>();
        const events: HistoryEvent[] = [];
        const onEvents = (batch: readonly HistoryEvent[]): void => void events.push(...batch);
        const coverage = request.coverage ? await RunCoverage.prepare(request.plan) : undefined;
        const run = new Run({ ...options, services, alone, measured: coverage, onHeader, onEvents });
        const verdict = await run.execute();
        return {
          verdict,
          header: await header,
          coverage,
          declinedTimeSkip: run.declinedTimeSkip,
          events,
          duration: Math.round(performance.now() - began),
          ...run.timing,
        };
      },
      parallelism,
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
