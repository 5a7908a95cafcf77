/** Finds out by experiment whether a service's memory changes what later runs test. A reset does not clear it. */
import type { AppCase } from '../../common/protocol/app/cases.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Deployment } from '../deploy/deployment.ts';
import type { CaseRun, RunMode } from '../run/run-case.ts';
import type { Baseline, SerialRunner } from './baseline.ts';
import type { Effects } from './effects.ts';
import { differences, wasOvertaken, writers } from './serial-differences.ts';

/** The earlier runs do not count, and must be repeated with restarts, or with the `before` steps. */
export class StaleRuns extends Error {}

export type Runner = SerialRunner & Readonly<{ deployment: Deployment; effects: Effects; baseline: Baseline }>;
type Execute = (planned: AppCase, mode: RunMode) => Promise<CaseRun>;

export class Memory {
  /** Set if the service behaved differently in its first run, and a restart did not undo that. */
  gap: Text | undefined;
  readonly #runner: Runner;
  readonly #execute: Execute;
  /** Whether the processes have run another scenario, and no new process has confirmed the baseline yet. */
  #isInherited: boolean;
  #hasComparedFresh = false;
  /** Whether a crash's replacement has confirmed the baseline in the place of A, and then of B. */
  readonly #confirmations: boolean[] = [];
  /** The difference that a restart has undone. */
  #evidence: string | undefined;
  #views: readonly string[] = [];
  /** The differences that a restart has not undone. */
  readonly #lasting = new Set<string>();

  constructor(runner: Runner, isInherited: boolean, execute: Execute) {
    this.#runner = runner;
    this.#isInherited = isInherited;
    this.#execute = execute;
  }

  /** Whether every run needs new processes. */
  get restarts(): boolean {
    return this.#evidence !== undefined;
  }

  get isInherited(): boolean {
    return this.#isInherited && !this.restarts;
  }

  get notes(): Text[] {
    const note = text(
      `The service keeps state in memory that changes later runs (${this.#evidence}), so it was restarted before every run. To speed up the search, turn off in-memory caches and rate limits, or use \${run} in IDs.`,
      `服务在内存中保存的状态会改变后续的运行（${this.#evidence}），因此每次运行前都重启了服务。如需加快搜索，请关闭内存缓存和限流，或在 ID 中使用 \${run}。`,
    );
    return this.restarts ? [note] : [];
  }

  /** Calls `work` again if a comparison shows that its runs do not count. Each of the two causes occurs once at most. */
  async retry<T>(work: (isRepeated: boolean) => Promise<T>, isRepeated = false): Promise<T> {
    return work(isRepeated).catch((error) =>
      error instanceof StaleRuns ? this.retry(work, true) : Promise.reject(error),
    );
  }

  differ(expected: CaseRun, run: CaseRun): boolean {
    return this.#differences(expected, run).size > 0;
  }

  /**
   * Returns whether two serial runs are alike. Memory is the cause of a difference if the difference recurs, and a
   * restart undoes it. This method then throws an error for {@link retry}.
   * @param recurs whether the difference is known not to be chance
   */
  async compare(expected: CaseRun, run: CaseRun, recurs = false): Promise<boolean> {
    const { planned, tableChanges } = expected;
    const again = (): Promise<CaseRun> => this.#execute(planned, tableChanges ? { purpose: 'observe' } : {});
    if (this.restarts) return true;
    const first = this.#differences(expected, run);
    if (first.size === 0) return true;
    await this.#runner.requireSettled(planned);
    const second = recurs ? first : this.#differences(expected, await again());
    const repeated = [...first].filter(([key]) => second.has(key));
    if (repeated.length === 0) return false;
    await this.#runner.deployment.restartAll();
    const third = this.#differences(expected, await again());
    // New processes can also differ because an earlier scenario affected the baseline.
    const isStale = this.#isInherited && !tableChanges;
    this.#evidence = repeated.find(([key]) => isStale || !third.has(key))?.[1];
    if (this.restarts) throw new StaleRuns();
    for (const [key] of repeated) this.#lasting.add(key);
    if (recurs || !tableChanges || wasOvertaken(expected)) return false;
    this.gap = text(
      `Later runs differed from the first (${repeated[0]?.[1]}), even after a restart, so they did not test the same thing. Keep the service's state in the sandbox servers, or clear it with a step in "before".`,
      `后续运行与第一次运行不同（${repeated[0]?.[1]}），重启服务后依然如此，因此它们测试的不是同一件事。请把服务的状态保存在沙箱的服务器中，或在 "before" 中添加清除状态的步骤。`,
    );
    return false;
  }

  /**
   * Compares serial runs with those of new processes, if an earlier scenario may have affected all of them, or if
   * another order may explain why a request that came first had no effect.
   * @param ifInherited whether to consider only earlier scenarios
   */
  async requireLikeFresh(runs: readonly CaseRun[], ifInherited = false): Promise<void> {
    const isIdle = (run: CaseRun): boolean => !writers(run).some((one) => one === run.stage.trace.attempts[0]);
    const doubtful = runs.filter((run, i) => this.#isInherited || (i > 0 && isIdle(run)));
    if (this.restarts || this.#hasComparedFresh) return;
    this.#isInherited = false;
    this.#hasComparedFresh = !ifInherited;
    for (const run of doubtful) {
      // Otherwise, the orders share their processes, as they do in a scenario that runs alone.
      if (run === doubtful[0] || isIdle(run)) await this.#runner.deployment.restartAll();
      await this.compare(await this.#execute(run.planned, run.tableChanges ? { purpose: 'observe' } : {}), run, true);
    }
  }

  /**
   * Repeats the serial runs if a crash has left an instance A that has had no request. If such an instance behaves as
   * the old ones did, once in the place of each, then {@link requireLikeFresh} need not start any for an earlier scenario.
   */
  async compareReplacement({ stage, planned }: CaseRun): Promise<void> {
    const { deployment, baseline } = this.#runner;
    const { after, commands } = deployment.scenario(planned.scenario);
    const isUsed = stage.trace.attempts.some(({ gateway }) => gateway === deployment.named('A').gateway);
    if (isUsed || after.length + Object.keys(commands).length > 0 || deployment.processes.length > 2) return;
    if (!this.#isInherited || this.restarts || this.#confirmations.includes(false)) return;
    const asB = this.#confirmations.length > 0;
    let isAlike = true;
    if (asB) deployment.swapInstances();
    try {
      for (const run of baseline.runs) isAlike &&= !this.differ(run, await this.#execute(run.planned, {}));
    } finally {
      if (asB) deployment.swapInstances();
    }
    this.#confirmations.push(isAlike);
    this.#isInherited = !(asB && isAlike);
  }

  /**
   * Repeats the serial runs on processes that have run only later scenarios. If they are alike, no earlier scenario has
   * affected this one, unless a later one has the same effect.
   */
  async compareShared(): Promise<boolean> {
    for (const run of this.#runner.baseline.runs)
      if (this.differ(run, await this.#execute(run.planned, {}))) return false;
    this.#isInherited = false;
    return true;
  }

  #differences(expected: CaseRun, run: CaseRun): Map<string, string> {
    this.#views = expected.tableChanges?.derived ?? this.#views;
    const all = differences(expected, run, new Set([...this.#runner.effects.writtenTables, ...this.#views]));
    return new Map([...all].filter(([key]) => !this.#lasting.has(key)));
  }
}
