/** Runs a search's schedules and classifies their verdicts. */
import { HumanError } from '../../protocol/errors.ts';
import type { Verdict } from '../../protocol/history.ts';
import { joinSentences } from '../../protocol/search-result.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { ClientFailureKind } from '../processes/client-errors.ts';
import { describeFault } from './descriptions.ts';
import type { Schedule } from './fault-schedule.ts';

/** The number of runs that may be submitted at once. */
export interface Capacity {
  readonly width: number;
  /** Resolves when `width` may have increased. */
  widened(): Promise<void>;
}

export interface RunnerOptions {
  /** The time budget in milliseconds. Runs in progress are allowed to finish. */
  readonly budget: number;
  /** The maximum number of schedules. By default, only the time budget applies. */
  readonly most?: number | undefined;
  /** Aborts the search, which then rejects with the signal's reason. */
  readonly signal: AbortSignal;
  readonly room: Capacity;
  /** Runs a schedule and returns its verdict. The signal aborts the run. */
  tryOut(schedule: Schedule, signal: AbortSignal): Promise<Verdict>;
  /** @param fraction The fraction of the search budget that has been used, from 0 to 1. */
  progress(description: Text, fraction: number): void;
}

/** A run in which the code failed. */
export interface FailedRun {
  readonly tries: number;
  /** The time from the start of the search to the failure, in milliseconds. */
  readonly ms: number;
  readonly schedule: Schedule;
  readonly verdict: Verdict;
}

/** Runs as many schedules in parallel as capacity allows, until the time budget is used up. */
export class ScheduleRunner {
  readonly #options: RunnerOptions;
  readonly #began = performance.now();
  readonly #underWay = new Map<Schedule, Promise<Verdict>>();
  #begun = 0;
  /** The number of finished runs. */
  count = 0;

  constructor(options: RunnerOptions) {
    this.#options = options;
  }

  /** Milliseconds since the search began. */
  get ms(): number {
    return performance.now() - this.#began;
  }

  /** Resolves when all runs in progress have finished. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#underWay.values());
  }

  /**
   * Starts schedules in order until the time budget is used up, and yields the runs that fail.
   * @param awaited The schedules to wait for. If specified, the generator ends once these schedules have finished, and
   * any other runs continue in the background.
   * @param overtime Whether to ignore the time budget.
   */
  async *failures(
    schedules: Iterable<Schedule>,
    awaited?: readonly Schedule[],
    overtime = false,
  ): AsyncGenerator<FailedRun, void> {
    const { budget, most = Number.POSITIVE_INFINITY, room } = this.#options;
    const left = schedules[Symbol.iterator]();
    const open = new Set(awaited);
    while (!awaited || open.size > 0) {
      const isTime = this.#begun === 0 || (this.#begun < most && (overtime || this.ms < budget));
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
      open.delete(schedule);
      this.count += 1;
      if (isFailure(verdict)) yield { tries: this.count, ms: this.ms, schedule, verdict };
    }
  }

  #begin(schedule: Schedule): void {
    this.#begun += 1;
    this.#options.progress(progressMessage(this.count, schedule), Math.min(1, this.ms / this.#options.budget));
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
export async function runSchedule({ tryOut, signal }: RunnerOptions, schedule: Schedule): Promise<Verdict> {
  signal.throwIfAborted();
  const verdict = await tryOut(schedule, signal);
  // A canceled run also has a verdict, but it only reports the cancellation.
  signal.throwIfAborted();
  if (verdict.outcome !== 'aborted' || isFailure(verdict) || inconclusive.has(verdict.reason ?? '')) return verdict;
  throw new HumanError(verdict.reason ?? 'aborted', verdict.sentence, verdict.cause);
}

/** Abort reasons that are caused by the client's code and therefore count as failures. */
const clientFailures: ReadonlySet<string> = new Set<ClientFailureKind>([
  'threw',
  'hung',
  'ended-early',
  'flooded',
  'out-of-memory',
]);
/** Abort reasons that leave a run inconclusive. */
const inconclusive: ReadonlySet<string> = new Set([
  'scene-stuck',
  'operation-failed',
  'timeout',
  'starved',
  'observer-disconnected',
]);

/**
 * Returns whether the code under test failed. Failures include invariant violations and client errors such as crashes.
 */
export function isFailure({ outcome, reason = '' }: Pick<Verdict, 'outcome' | 'reason'>): boolean {
  return outcome === 'violated' || (outcome === 'aborted' && clientFailures.has(reason));
}

function progressMessage(tries: number, { faults, order, scenario }: Schedule): Text {
  const instead = order
    ? text('Interleave the commands of two concurrent clients.', '调整两个并发客户端的命令交错顺序。')
    : scenario?.description;
  const description = instead ? [instead] : faults.map(describeFault);
  if (description.length === 0) description.push(text('Run without faults.', '不注入任何故障。'));
  return text(
    `No failure after ${tries} ${tries === 1 ? 'run' : 'runs'}. Testing: ${joinSentences(description, 'en')}`,
    `已运行 ${tries} 次，都没有攻破。正在测试：${joinSentences(description, 'zh-cn')}`,
  );
}
