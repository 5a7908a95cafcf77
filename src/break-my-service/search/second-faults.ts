/** Finds the retries, compensations and redeliveries that only a fault leads to, and tracks which of them got a fault too. */
import { type AppPoint, isInterleaving } from '../../common/protocol/app/cases.ts';
import { type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { type Execution, requestOf } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';
import { pointKey } from '../run/trace.ts';
import type { HttpRequest } from '../service-file/config.ts';
import { firstEqual } from './baseline.ts';
import { callName } from './call-coverage.ts';

/** A step that no run without faults has. */
export interface Follower {
  readonly step: Execution;
  /** Whether a run without faults has an earlier execution of the same command. */
  readonly isRepeat: boolean;
  /** Whether its request or message had changed anything before. */
  readonly hasEffects: boolean;
  /** Is equal for runs in which the same work had taken effect by then, whichever fault led there. */
  readonly state: string;
}

/** The most commands that one sentence names. Calls are always named. */
const maxNamed = 8;

const atMostTwo = text(
  'Retries, compensations and redeliveries received a second fault. Three or more faults in one run were not tested.',
  '重试、补偿和重新投递都被注入了第二个故障。同一次运行中出现三个及以上故障的情况未经测试。',
);

export class SecondFaults {
  readonly #together: readonly HttpRequest[];
  /** The injection points of the runs without faults. */
  readonly #serial = new Set<string>();
  /** The names of the followers of single faults, and whether each is a call or a request rather than a command. */
  readonly #names = { retries: new Map<string, boolean>(), others: new Map<string, boolean>() };
  /** The names of the followers that have received a fault. */
  readonly #tested = new Set<string>();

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
    const { trace, injected } = run.stage;
    const [first, second] = injected;
    const steps = trace.steps.filter((step) => step.before && !step.command.arrival);
    if (!first) for (const { before } of steps) this.#serial.add(this.keyOf(before as AppPoint));
    const all = steps.filter(({ before }) => !this.#serial.has(this.keyOf(before as AppPoint)));
    const isSecondFault = second && !isInterleaving(first?.fault.fault ?? 'pause');
    if (isSecondFault) this.#tested.add(this.#nameOf(run, second.step) ?? second.step.command.statement.label);
    if (!first || isSecondFault) return [];
    for (const step of all) {
      const { command, within } = step;
      // Transaction control names no data, and the name of a call stands for the callee's commands.
      if (!command.call && (command.statement.subjects.length === 0 || all.some((one) => one === within?.call)))
        continue;
      const name = this.#nameOf(run, step);
      this.#names[this.#isRepeat(step) ? 'retries' : 'others'].set(name ?? command.statement.label, name !== undefined);
    }
    if (isInterleaving(first.fault.fault)) return [];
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
      return { step, isRepeat: this.#isRepeat(step), hasEffects, state };
    });
  }

  /** States what followed from a fault and received none itself. */
  get limits(): Text[] {
    const about = (followers: ReadonlyMap<string, boolean>, sentence: (en: string, zh: string) => Text): Text[] => {
      const untested = [...followers.keys()].filter((name) => !this.#tested.has(name));
      const [calls = [], commands = []] = [true, false].map((is) =>
        untested.filter((one) => followers.get(one) === is),
      );
      const names = formatList([
        ...calls,
        ...commands.slice(0, maxNamed),
        ...(commands.length > maxNamed ? ['…'] : []),
      ]);
      return untested.length > 0 ? [sentence(names.en, names['zh-cn'])] : [];
    };
    const retries = about(this.#names.retries, (en, zh) =>
      text(
        `The retry or repetition of ${en} received no fault, because it followed only from another fault. A failure of both attempts was not tested.`,
        `${zh} 的重试或重复执行仅在另一个故障之后才发生，因此没有被注入故障。两次尝试都失败的情况未经测试。`,
      ),
    );
    const others = about(this.#names.others, (en, zh) =>
      text(
        `Calls and commands that followed only from a fault received none themselves: ${en}. To test them, add a scenario that makes them without a fault.`,
        `仅在故障之后才发出的调用和命令本身没有被注入故障：${zh}。如需测试，请添加一个不注入故障也会发出它们的场景。`,
      ),
    );
    return [...(this.#tested.size > 0 ? [atMostTwo] : []), ...retries, ...others];
  }

  #isRepeat({ before }: Execution): boolean {
    return (
      before !== undefined && this.#serial.has(this.keyOf({ ...before, occurrence: 1, message: before.message && 1 }))
    );
  }

  /** Returns the name of a call, or of the retried request that a command belongs to. */
  #nameOf({ stage: { trace } }: CaseRun, step: Execution): string | undefined {
    const { attempt, command } = step;
    const isResent = this.#isRepeat(step) && attempt !== trace.attempts.find((one) => one.request === attempt?.request);
    return command.call ? callName(step) : isResent ? attempt?.invoke.operation : undefined;
  }
}
