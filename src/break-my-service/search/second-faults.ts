/** Finds the retries, compensations and redeliveries that only a fault leads to. */
import { type AppPoint, isInterleaving } from '../../common/protocol/app/cases.ts';
import type { Execution } from '../run/execution.ts';
import type { Follower } from '../run/faults/fault.ts';
import { activityOf, requestOf } from '../run/record/steps.ts';
import type { CaseRun } from '../run/run-case.ts';
import { pointKey } from '../run/trace.ts';
import type { HttpRequest } from '../setup/service-file/config.ts';
import { firstEqual } from '../setup/service-file/equal-requests.ts';

export class SecondFaults {
  readonly #together: readonly HttpRequest[];
  /** The injection points that need no fault to be reached. */
  readonly #serial = new Set<string>();

  constructor(together: readonly HttpRequest[], serial: readonly CaseRun[]) {
    this.#together = together;
    for (const run of serial) this.record(run);
  }

  /** Returns a key that is also equal for the points of identical requests. */
  keyOf(point: AppPoint): string {
    return pointKey({ ...point, request: point.request && firstEqual(this.#together, point.request) });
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
    return all.flatMap((step) => {
      const point = step.before as AppPoint;
      const previous = this.keyOf({ ...point, occurrence: point.occurrence - 1 });
      // A loop gets a fault only in its first further round.
      const isEarly = (point.occurrence <= 2 || this.#serial.has(previous)) && (point.message ?? 1) <= 3;
      if (!isEarly || step.isStartup || step.issuedAt < first.step.issuedAt) return [];
      const effects = trace.steps.filter(
        (one) => one.isDurable && one.after && requestOf(one) === requestOf(step) && one.issuedAt < step.issuedAt,
      );
      const state = [...new Set(effects.map(({ after }) => this.keyOf(after as AppPoint)))].sort().join();
      const hasEffects = effects.some(({ handling }) => handling?.queue === step.handling?.queue);
      const isReaction = first.step.command.call !== undefined && step === all[0];
      return { step, isRepeat: this.#isRepeat(step), isReaction, hasEffects, state };
    });
  }

  #isRepeat({ before }: Execution): boolean {
    return (
      before !== undefined && this.#serial.has(this.keyOf({ ...before, occurrence: 1, message: before.message && 1 }))
    );
  }
}
