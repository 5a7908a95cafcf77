/** Runs a search's schedules and classifies their verdicts. */

import type { Verdict } from '../../common/protocol/history.ts';
import { HumanError } from '../../common/text/errors.ts';
import { counted, joinSentences, type Text, text } from '../../common/text/text.ts';
import { isProven } from '../../common/verdicts/failure-kinds.ts';
import { isFailure } from '../../common/verdicts/scene-evidence.ts';

/** The number of runs that may be submitted at once. */
export interface Capacity {
  readonly width: number;
  /** Resolves when `width` may have increased. */
  widened(): Promise<void>;
}

export interface RunnerOptions<S> {
  /** The time budget in milliseconds. Runs in progress are allowed to finish. */
  readonly budget: number;
  /** Returns the clock that the budget is measured on, in milliseconds. Default: `performance.now()`. */
  now?(): number;
  /** The maximum number of schedules. By default, only the time budget applies. */
  readonly maxRuns?: number | undefined;
  /** Aborts the search, which then rejects with the signal's reason. */
  readonly signal: AbortSignal;
  readonly room: Capacity;
  /** Runs a schedule and returns its verdict. The signal aborts the run. */
  tryOut(schedule: S, signal: AbortSignal): Promise<Verdict>;
  /** Returns the sentences that describe a schedule in progress messages. */
  describe(schedule: S): Text[];
  /** Returns the first sentence of a progress message while no run has failed. By default, it counts the finished runs. */
  status?(): Text;
  /** @param fraction The fraction of the search budget that has been used, from 0 to 1. */
  progress(description: Text, fraction: number): void;
}

/** A run in which the code failed. */
export interface FailedRun<S> {
  readonly tries: number;
  /** The time from the start of the search to the failure, in milliseconds. */
  readonly ms: number;
  readonly schedule: S;
  readonly verdict: Verdict;
}

/** Runs as many schedules in parallel as capacity allows, until the time budget is used up. */
export class ScheduleRunner<S> {
  readonly #options: RunnerOptions<S>;
  readonly #now: () => number;
  readonly #began: number;
  readonly #underWay = new Map<S, Promise<Verdict>>();
  #begun = 0;
  #failure: Verdict | undefined;
  /** The number of finished runs. */
  count = 0;

  constructor(options: RunnerOptions<S>) {
    this.#options = options;
    this.#now = options.now ?? (() => performance.now());
    this.#began = this.#now();
  }

  /** Milliseconds since the search began. */
  get ms(): number {
    return this.#now() - this.#began;
  }

  isRunning(schedule: S): boolean {
    return this.#underWay.has(schedule);
  }

  /** Resolves when all runs in progress have finished. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#underWay.values());
  }

  /**
   * Starts schedules in order until the time budget is used up, and yields the runs that fail.
   * @param isDone Ends the generator early. Runs in progress continue in the background.
   * @param overtime Whether to ignore the time budget.
   */
  async *failures(
    schedules: Iterable<S>,
    isDone: () => boolean = () => false,
    overtime = false,
  ): AsyncGenerator<FailedRun<S>, void> {
    const { budget, maxRuns = Number.POSITIVE_INFINITY, room } = this.#options;
    // The search resumes only if the previous failure was not reproducible.
    this.#failure = undefined;
    const left = schedules[Symbol.iterator]();
    while (!isDone()) {
      const isTime = this.#begun === 0 || (this.#begun < maxRuns && (overtime || this.ms < budget));
      const next = isTime && this.#underWay.size < room.width ? left.next() : undefined;
      if (next && !next.done) {
        this.#begin(next.value);
        continue;
      }
      if (this.#underWay.size === 0) return;
      const tried = [...this.#underWay].map(async ([schedule, verdict]) => ({ schedule, verdict: await verdict }));
      const ended = await Promise.race([...tried, room.widened()]);
      if (!ended) continue;
      const { schedule, verdict } = ended;
      this.#underWay.delete(schedule);
      this.count += 1;
      if (!isFailure(verdict)) continue;
      this.#failure ??= verdict;
      yield { tries: this.count, ms: this.ms, schedule, verdict };
    }
  }

  #begin(schedule: S): void {
    this.#begun += 1;
    this.#options.progress(
      progressMessage(this.count, this.#options.describe(schedule), this.#failure, this.#options.status?.()),
      Math.min(1, this.ms / this.#options.budget),
    );
    const verdict = runSchedule(this.#options, schedule);
    // Prevent an unhandled rejection if the run fails before it is awaited.
    verdict.catch(() => {});
    this.#underWay.set(schedule, verdict);
  }
}

/**
 * @throws HumanError if the run aborts for a reason that prevents further searching.
 * @throws The signal's reason if aborted.
 */
export async function runSchedule<S>({ tryOut, signal }: RunnerOptions<S>, schedule: S): Promise<Verdict> {
  signal.throwIfAborted();
  const verdict = await tryOut(schedule, signal);
  // A canceled run also has a verdict, but it only reports the cancellation.
  signal.throwIfAborted();
  if (verdict.outcome !== 'aborted' || isFailure(verdict) || inconclusive.has(verdict.reason ?? '')) return verdict;
  throw new HumanError(verdict.reason ?? 'aborted', verdict.sentence, verdict.cause);
}

/** Abort reasons that leave a run inconclusive. */
const inconclusive: ReadonlySet<string> = new Set([
  'scene-stuck',
  'operation-failed',
  'timeout',
  'starved',
  'observer-disconnected',
]);

export function isInconclusive({ outcome, reason = '' }: Verdict): boolean {
  return outcome === 'unknown' || (outcome === 'aborted' && inconclusive.has(reason));
}

/** Describes a failure in a progress message, before it has been replayed. */
export function describeFailure(failure: Verdict): Text {
  const { en, 'zh-cn': zh } = failure.sentence;
  if (isProven(failure)) return text(`A run failed: ${en}`, `一次运行失败了：${zh}`);
  return text(`Possible failure: ${en}`, `可能攻破了：${zh}`);
}

function progressMessage(tries: number, description: Text[], failure: Verdict | undefined, own?: Text): Text {
  if (description.length === 0) description.push(text('Run without faults.', '不注入任何故障。'));
  const passed = text(`No failure after ${counted(tries, 'run')}.`, `已运行 ${tries} 次，都没有攻破。`);
  const status = failure ? describeFailure(failure) : (own ?? (tries > 0 && passed));
  return joinSentences([status, text('Testing:', '正在测试：'), ...description]);
}
