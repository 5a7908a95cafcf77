/** The runs of a search, and what their verdicts say of the code. */
import { HumanError } from '../../protocol/errors.ts';
import type { Verdict } from '../../protocol/history.ts';
import { joinSentences } from '../../protocol/search-result.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { ClientFailureKind } from '../processes/client-errors.ts';
import { describeFault } from './descriptions.ts';
import type { Schedule } from './fault-schedule.ts';

/** How many runs may be asked for at once. */
export interface Capacity {
  readonly width: number;
  /** Resolves when that may have grown. */
  widened(): Promise<void>;
}

export interface RunnerOptions {
  /** How long to try, ms. A try under way is brought to its end. */
  readonly budget: number;
  /** So many schedules are enough; default: until the time is over. */
  readonly most?: number | undefined;
  /** Ends the search; it rejects with the signal's reason. */
  readonly signal: AbortSignal;
  readonly room: Capacity;
  /** Runs a schedule to its verdict; the signal ends the run. */
  tryOut(schedule: Schedule, signal: AbortSignal): Promise<Verdict>;
  /** @param fraction of the budget, from 0 to 1 */
  progress(words: Text, fraction: number): void;
}

/** A run that has broken the code. */
export interface FailedRun {
  readonly tries: number;
  /** Until the code broke, ms. */
  readonly ms: number;
  readonly schedule: Schedule;
  readonly verdict: Verdict;
}

/** So many side by side as go, as long as there is time. */
export class ScheduleRunner {
  readonly #options: RunnerOptions;
  readonly #began = performance.now();
  readonly #underWay = new Map<Schedule, Promise<Verdict>>();
  #begun = 0;
  /** Those that are over. */
  count = 0;

  constructor(options: RunnerOptions) {
    this.#options = options;
  }

  /** Since the first. */
  get ms(): number {
    return performance.now() - this.#began;
  }

  /** Resolves when none is under way. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#underWay.values());
  }

  /**
   * Tries one after the other as long as there is time, and tells of those that break the code.
   * @param awaited it ends when these are over; others stay under way
   * @param overtime the time is no limit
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
    this.#options.progress(trying(this.count, schedule), Math.min(1, this.ms / this.#options.budget));
    const verdict = runSchedule(this.#options, schedule);
    // Nobody may be waiting for it when it fails.
    verdict.catch(() => {});
    this.#underWay.set(schedule, verdict);
  }
}

/** @throws HumanError where the run says that nothing can be searched; the signal's reason */
export async function runSchedule({ tryOut, signal }: RunnerOptions, schedule: Schedule): Promise<Verdict> {
  signal.throwIfAborted();
  const verdict = await tryOut(schedule, signal);
  // A run that was ended has a verdict, too: it says that, and nothing of the code.
  signal.throwIfAborted();
  if (verdict.outcome !== 'aborted' || isFailure(verdict) || inconclusive.has(verdict.reason ?? '')) return verdict;
  throw new HumanError(verdict.reason ?? 'aborted', verdict.sentence, verdict.cause);
}

/** What a client's code does to itself: that, too, breaks it. */
const clientFailures: ReadonlySet<string> = new Set<ClientFailureKind>([
  'threw',
  'hung',
  'ended-early',
  'flooded',
  'out-of-memory',
]);
/** A run that did not come to its end, which says nothing of the code. */
const inconclusive: ReadonlySet<string> = new Set([
  'scene-stuck',
  'operation-failed',
  'timeout',
  'starved',
  'observer-disconnected',
]);

/** Whether a run has broken the code: a check failed, or it ended its own process. */
export function isFailure({ outcome, reason = '' }: Pick<Verdict, 'outcome' | 'reason'>): boolean {
  return outcome === 'violated' || (outcome === 'aborted' && clientFailures.has(reason));
}

function trying(tries: number, { faults, order, scenario }: Schedule): Text {
  const instead = order
    ? text('The commands of two, in another order.', '把两边的命令换一种顺序。')
    : scenario?.description;
  const words = instead ? [instead] : faults.map(describeFault);
  if (words.length === 0) words.push(text('No fault at all.', '不加任何故障。'));
  return text(
    `${tries} ${tries === 1 ? 'schedule' : 'schedules'} tried, none broke it. Now: ${joinSentences(words, 'en')}`,
    `已试 ${tries} 种故障组合，都没有攻破。正在试：${joinSentences(words, 'zh-cn')}`,
  );
}
