/**
 * Lets runs start from a snapshot of what the `before` steps have left. A login that has expired or been lost stays
 * so, and these runs therefore count if the serial runs behave as usual on the snapshot, both before and after them.
 */
import { type CaseRun, type RunMode, runCase } from '../run/run-case.ts';
import type { RunVariables } from '../run/setup.ts';
import { backgroundSteps } from './learn.ts';
import { type Memory, type Runner, StaleRuns } from './memory.ts';

/** A job can act on the saved data as it ages, or on a state in which the snapshot has caught it by chance. */
const hasJob = ({ stage }: CaseRun): boolean =>
  backgroundSteps(stage.trace).some(({ after, handling, within }) => after && !handling && !within);

export class SavedSetup {
  readonly #runner: Runner;
  readonly #memory: Memory;
  /** Set while there is a snapshot. */
  #variables: RunVariables | undefined;
  /** Whether the snapshot is new, has just passed a check, or has had faults that await one. */
  #state: 'new' | 'checked' | 'used' = 'new';
  #isOff = false;
  /** Whether a difference from the serial orders has occurred with the steps too. */
  #isConfirmed = false;

  constructor(runner: Runner, memory: Memory) {
    this.#runner = runner;
    this.#memory = memory;
  }

  /** @throws StaleRuns */
  async run(planned: CaseRun['planned'], mode: RunMode): Promise<CaseRun> {
    const { deployment, behavior, baseline } = this.#runner;
    const hasFaults = planned.faults.length > 0;
    // A crash erases whatever the steps have left in the memory of its victim.
    const needsSteps = mode.purpose !== undefined || planned.faults.some(({ fault }) => fault === 'crash');
    if (needsSteps) await this.check().then(() => this.drop());
    else if (hasFaults && this.#state === 'new') await this.#compare(baseline.runs);
    if (this.#variables) {
      if (hasFaults) this.#state = 'used';
      const run = await this.#reuse(planned, mode);
      const expected = baseline.runs.filter((one) => !hasFaults && `${one.planned.order}` === `${planned.order}`);
      await this.#compare(expected.filter((one) => this.#memory.differ(one, run)));
      return this.#variables ? run : runCase(deployment, behavior, planned, mode);
    }
    this.#isOff ||= this.#memory.restarts || behavior.holdsPolls || behavior.reaction > 0;
    // The comparison with the serial orders needs many runs without faults.
    if (this.#isOff || needsSteps || !(hasFaults || mode.serialOrders))
      return runCase(deployment, behavior, planned, mode);
    const run = await runCase(deployment, behavior, planned, {
      ...mode,
      onSaved: (saved) => (this.#variables = saved),
    });
    if (!this.#variables || (run.violation && !this.#isConfirmed) || hasJob(run)) this.drop(true);
    return run;
  }

  /** Returns whether the latest run must be repeated with the steps. */
  doubts(run: CaseRun): boolean {
    return this.#state === 'used' && ((run.violation !== undefined && !this.#isConfirmed) || hasJob(run));
  }

  /** Lets the runs that explain a failure use a snapshot again. */
  confirm(): void {
    [this.#isConfirmed, this.#isOff] = [true, false];
  }

  /** @throws StaleRuns if the runs since the last check may have met a stale snapshot. */
  async check(): Promise<void> {
    if (this.#state === 'used') await this.#compare(this.#runner.baseline.runs);
    if (this.#state === 'used') this.#state = 'checked';
  }

  drop(forGood = false): void {
    if (this.#variables) this.#runner.deployment.data.dropScenario();
    this.#variables = undefined;
    this.#state = 'new';
    this.#isOff ||= forGood;
  }

  async #compare(runs: readonly CaseRun[]): Promise<void> {
    for (const expected of this.#variables ? runs : []) {
      const differs = async (): Promise<boolean> => this.#memory.differ(expected, await this.#reuse(expected.planned));
      // A connection that a fault has closed can fail once more.
      if (!((await differs()) && (await differs()))) continue;
      const wasUsed = this.#state === 'used';
      this.drop(true);
      if (!wasUsed) return;
      // The cause can also be memory, which must not affect the next baseline.
      await this.#runner.deployment.restartAll();
      throw new StaleRuns();
    }
  }

  #reuse(planned: CaseRun['planned'], mode: RunMode = {}): Promise<CaseRun> {
    return runCase(this.#runner.deployment, this.#runner.behavior, planned, { ...mode, saved: this.#variables });
  }
}
