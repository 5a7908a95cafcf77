/** Groups the recorded requests that change data by what they do. */
import type { RecordedStep } from '../setup/recording/recorded-step.ts';
import type { Capture } from './capture.ts';
import { labelsOf } from './data-use.ts';

/** The requests to one endpoint that make the same writes. */
export interface Operation {
  readonly name: string;
  /** One request of each user. A user who made only some of the writes comes last. */
  readonly requests: readonly RecordedStep[];
  /** Whether another operation makes all of its writes, and more. That one stands for both in pairs and under faults. */
  readonly isPartial: boolean;
}

/** A refused request counts only if its endpoint never succeeded. After fewer steps, it may succeed. */
export function operationsOf(capture: Capture): Operation[] {
  const labels = (step: RecordedStep): string[] => labelsOf(capture.useOf(step));
  const covers = (wide: RecordedStep, step: RecordedStep): boolean =>
    labels(step).every((one) => labels(wide).includes(one));
  return [...Map.groupBy(capture.recording.steps, ({ endpoint }) => endpoint)].flatMap(([endpoint, steps]) => {
    const successes = steps.filter(({ exchange }) => exchange.succeeded());
    const refused = successes.length > 0 || /^(GET|HEAD) /.test(endpoint) ? [] : steps;
    const all = [...successes.filter((step) => labels(step).length > 0), ...refused].sort(
      (a, b) => labels(b).length - labels(a).length,
    );
    const firsts = all.filter((step) => step === all.find((one) => covers(one, step) && covers(step, one)));
    return firsts.map((first, i) => {
      const [widest = first, wider] = [firsts[0], firsts.find((one) => one !== first && covers(one, first))];
      const own = all.filter((step) => covers(first, step));
      const missing = wider && `no ${labels(wider).find((label) => !labels(first).includes(label))}`;
      const special = missing ?? labels(first).find((label) => !labels(widest).includes(label));
      return {
        name: i > 0 ? `${endpoint} (${special})` : endpoint,
        requests: own.filter((step) => step === own.find(({ user }) => user === step.user)),
        isPartial: wider !== undefined,
      };
    });
  });
}
