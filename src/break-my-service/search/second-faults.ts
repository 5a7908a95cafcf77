/** Finds the retries, compensations and redeliveries that only a fault leads to. */
import { type AppPoint, isInterleaving } from '../../common/protocol/app/cases.ts';
import type { Execution } from '../run/execution.ts';
import type { Follower } from '../run/faults/fault.ts';
import { activityOf, requestOf } from '../run/record/steps.ts';
import type { CaseRun } from '../run/run-case.ts';
import { pointKey } from '../run/trace.ts';
import type { HttpRequest } from '../setup/service-file/config.ts';
import { firstEqual } from '../setup/service-file/equal-requests.ts';
import { repeatedSteps } from './loops.ts';

export class SecondFaults {
  /** For each request, the position of the first identical one. */
  readonly #equal: readonly number[];
  /** The injection points that need no fault to be reached. */
  readonly #serial = new Set<string>();

  constructor(together: readonly HttpRequest[], serial: readonly CaseRun[]) {
    this.#equal = together.map((_, i) => firstEqual(together, i + 1));
    for (const run of serial) this.record(run);
  }

  /** Returns a key that is also equal for the points of identical requests. */
  keyOf(point: AppPoint): string {
    return pointKey({ ...point, request: point.request && this.#equal[point.request - 1] });
  }

  /** Returns the followers of a run's only fault that can receive another. */
  record(run: CaseRun): Follower[] {
    const { trace, injected, isDisrupted } = run.stage;
    const [first, second] = injected;
    const steps = trace.steps.filter((step) => step.before && !step.command.arrival);
    // A heartbeat or another slow job can miss the serial runs by chance.
    const isJob = (step: Execution): boolean => !isDisrupted && !activityOf(step) && step.before?.occurrence === 1;
    for (const step of steps) if (!first || isJob(step)) this.#serial.add(this.keyOf(step.before as AppPoint));
    if (!first || second || isInterleaving(first.fault.fault)) return [];
    const all = steps.filter(({ before }) => !this.#serial.has(this.keyOf(before as AppPoint)));
    const repeated = all.length > 0 ? repeatedSteps(run) : new Set();
    return all.flatMap((step) => {
      const point = step.before as AppPoint;
      const previous = this.keyOf({ ...point, occurrence: point.occurrence - 1 });
      const isRepeat = this.#isRepeat(step);
      // A command that runs more often than without a fault gets one only in its first further round.
      if (isRepeat && point.occurrence > 2 && !this.#serial.has(previous)) return [];
      if (repeated.has(step) && (!isRepeat || point.message)) return [];
      if (step.isStartup || step.issuedAt < first.step.issuedAt) return [];
      const effects = trace.steps.filter(
        (one) => one.isDurable && one.after && requestOf(one) === requestOf(step) && one.issuedAt < step.issuedAt,
      );
      const state = [...new Set(effects.map(({ after }) => this.keyOf(after as AppPoint)))].sort().join();
      const hasEffects = effects.some(({ handling }) => handling?.queue === step.handling?.queue);
      const isReaction = first.step.command.call !== undefined && step === all[0];
      return { step, isRepeat, isReaction, hasEffects, state };
    });
  }

  #isRepeat({ before }: Execution): boolean {
    return (
      before !== undefined && this.#serial.has(this.keyOf({ ...before, occurrence: 1, message: before.message && 1 }))
    );
  }
}
