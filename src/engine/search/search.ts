/** The search for a schedule of faults that breaks a client's code: tries, then shrinks what it has found. */
import { HumanError } from '../../protocol/errors.ts';
import type { Verdict } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { TroubleKind } from '../trouble.ts';
import { randomFrom, seedAt, shuffled } from './random.ts';
import { type FaultRange, nameOf, type Schedule, scheduleOf } from './schedule.ts';
import { shrink } from './shrink.ts';
import { inWords } from './words.ts';

/** How many runs may be asked for at once. */
export interface Room {
  readonly width: number;
  /** Resolves when that may have grown. */
  widened(): Promise<void>;
}

export interface SearchOptions {
  readonly faults: readonly FaultRange[];
  /**
   * What is tried before chance comes in, all of it as far as the time goes: asked once the code has held without any fault.
   */
  first?(): readonly Schedule[];
  /** Then these, each asked for when its turn has come. */
  orders?(): Iterable<Schedule>;
  /** What is tried after that, in turn with the schedules of the seed. */
  second?(): Iterable<Schedule>;
  /** The same seed: the same schedules in the same order. */
  readonly seed: number;
  /** How long to try, ms. A try under way is brought to its end. */
  readonly budget: number;
  /** So many schedules are enough; default: until the time is over. */
  readonly most?: number | undefined;
  /** Ends the search; it rejects with the signal's reason. */
  readonly signal: AbortSignal;
  readonly room: Room;
  /** Runs a schedule to its verdict; the signal ends the run. */
  tryOut(schedule: Schedule, signal: AbortSignal): Promise<Verdict>;
  /** @param fraction of the budget, from 0 to 1 */
  progress(words: Text, fraction: number): void;
}

export interface Found {
  readonly found: true;
  readonly tries: number;
  /** Until the code broke, ms. */
  readonly ms: number;
  readonly schedule: Schedule;
  readonly shrunk: Schedule;
  /** Of the last run of `shrunk` that broke the code. */
  readonly verdict: Verdict;
}

export type SearchOutcome = Found | { readonly found: false; readonly tries: number; readonly ms: number };

/** Real runs have their own timing: what broke the code once may take so many tries to break it again. */
export const patience = 5;
/** What was found is to break the code again in most of so many tries more; else it came about by chance, and another is looked for. */
const confirmations = { of: 3, enough: 2 };
/** Shrinking may take half of what the search may, and at least this, ms. */
const leastForShrinking = 20_000;
/** A schedule that was tried is passed over so often in a row before it is tried again. */
const passedOver = 50;

/**
 * The schedules of a seed, in order: first none at all, then one of each kind of fault alone, which is enough for most
 * bugs; then any, each once as long as there are new ones.
 */
export function* schedulesOf(seed: number, faults: readonly FaultRange[]): Generator<Schedule, never> {
  yield { seed: seedAt(seed, 0), faults: [] };
  const known = new Set<string>([nameOf({ faults: [] })]);
  const kinds = shuffled(randomFrom(seed), faults);
  let passed = 0;
  for (let n = 1; ; n++) {
    const kind = kinds[n - 1];
    const own = seedAt(seed, n);
    const schedule = kind ? scheduleOf(own, [kind], 1) : scheduleOf(own, faults);
    const name = nameOf(schedule);
    if (known.has(name) && passed++ < passedOver) continue;
    passed = 0;
    known.add(name);
    yield schedule;
  }
}

/**
 * Tries schedules, several side by side: none at all, what is to be tried {@link SearchOptions.first}, and then those of the
 * seed until the code breaks or the time is over. What breaks it once and hardly ever again would be of little use to whoever
 * is to see it: it is the answer only if nothing better was found in the time.
 * @throws HumanError 'does-not-compile', 'does-not-fit', 'service-down'… when there is nothing to search; the signal's reason
 */
export async function search(options: SearchOptions): Promise<SearchOutcome> {
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  const tries = new Tries(own);
  try {
    return await searchBy(tries, own);
  } finally {
    over.abort();
    await tries.over();
  }
}

async function searchBy(tries: Tries, options: SearchOptions): Promise<SearchOutcome> {
  let rare: Found | undefined;
  for await (const broke of breaking(tries, options)) {
    const found = { ...broke, ...(await shrunkOf(options, broke.schedule, broke.verdict)) };
    if (await isConfirmed(options, found)) return found;
    rare ??= found;
  }
  return rare ?? { found: false, tries: tries.count, ms: tries.ms };
}

async function* breaking(
  tries: Tries,
  { seed, faults, most, first, orders, second }: SearchOptions,
): AsyncGenerator<Broke, void> {
  const schedules = schedulesOf(seed, faults);
  const calm = schedules.next().value;
  let planned: readonly Schedule[] | undefined;
  const later = (function* () {
    yield* orders?.() ?? [];
    // The second are made of the first.
    while (!planned) yield schedules.next().value;
    return yield* inTurn(second?.() ?? [], schedules);
  })();
  const broke: Broke[] = [];
  /** Later ones fill the room beside the last of these, as long as nothing has broken. */
  function* filled(some: readonly Schedule[]): Generator<Schedule, void> {
    yield* some;
    while (broke.length === 0) yield later.next().value;
  }
  // Where tries are counted, none is spent out of turn.
  for await (const one of tries.breaking(most === undefined ? filled([calm]) : [calm], calm)) {
    if (one.schedule === calm) yield one;
    else broke.push(one);
  }
  // All of them before any is looked at, since each tells something of the code; then they go first, as the simplest.
  planned = first?.() ?? [];
  for await (const one of tries.breaking(filled(planned))) broke.push(one);
  yield* broke.toSorted((a, b) => Number(planned.includes(b.schedule)) - Number(planned.includes(a.schedule)));
  yield* tries.breaking(later);
}

/** One of each in turn; of the second alone when the first has no more. */
function* inTurn<T>(some: Iterable<T>, endless: Iterator<T, never>): Generator<T, never> {
  for (const one of some) yield* [one, endless.next().value];
  for (;;) yield endless.next().value;
}

type Broke = Omit<Found, 'shrunk'>;

/** The runs of a search: so many side by side as go, as long as there is time. */
class Tries {
  readonly #options: SearchOptions;
  readonly #began = performance.now();
  readonly #underWay = new Map<Schedule, Promise<Verdict>>();
  #begun = 0;
  /** Those that are over. */
  count = 0;

  constructor(options: SearchOptions) {
    this.#options = options;
  }

  /** Since the first. */
  get ms(): number {
    return performance.now() - this.#began;
  }

  /** Resolves when none is under way. */
  async over(): Promise<void> {
    await Promise.allSettled(this.#underWay.values());
  }

  /**
   * Tries one after the other as long as there is time, and tells of those that break the code.
   * @param last it ends when this one is over; others stay under way
   */
  async *breaking(schedules: Iterable<Schedule>, last?: Schedule): AsyncGenerator<Broke, void> {
    const { budget, most = Number.POSITIVE_INFINITY, room } = this.#options;
    const left = schedules[Symbol.iterator]();
    for (;;) {
      const isTime = this.#begun === 0 || (this.#begun < most && this.ms < budget);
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
      if (isBroken(verdict)) yield { found: true, tries: this.count, ms: this.ms, schedule, verdict };
      if (schedule === last) return;
    }
  }

  #begin(schedule: Schedule): void {
    this.#begun += 1;
    this.#options.progress(trying(this.count, schedule), Math.min(1, this.ms / this.#options.budget));
    const verdict = tryOnce(this.#options, schedule);
    // Nobody may be waiting for it when it fails.
    verdict.catch(() => {});
    this.#underWay.set(schedule, verdict);
  }
}

async function shrunkOf(
  options: SearchOptions,
  schedule: Schedule,
  first: Verdict,
): Promise<Pick<Found, 'shrunk' | 'verdict'>> {
  const { budget, progress } = options;
  const until = performance.now() + Math.max(budget / 2, leastForShrinking);
  let verdict = first;
  const { parts } = await shrink(
    schedule.faults,
    async (faults) => {
      progress(shrinking(first, schedule.faults.length, faults.length), 1);
      const [again] = await broken(options, { ...schedule, faults }, { of: patience, enough: 1 });
      verdict = again ?? verdict;
      return again !== undefined;
    },
    () => performance.now() >= until,
  );
  return { shrunk: { ...schedule, faults: parts }, verdict };
}

/** Whether what was found breaks the code again, and not by chance. */
async function isConfirmed(options: SearchOptions, { verdict, shrunk }: Found): Promise<boolean> {
  options.progress(confirming(verdict), 1);
  return (await broken(options, shrunk, confirmations)).length >= confirmations.enough;
}

/** The verdicts on the code as a schedule has broken it, of up to so many tries side by side; it ends when there are enough. */
async function broken(
  options: SearchOptions,
  schedule: Schedule,
  { of, enough }: { readonly of: number; readonly enough: number },
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  const over = new AbortController();
  const own = { ...options, signal: AbortSignal.any([options.signal, over.signal]) };
  let left = of;
  const lane = async (): Promise<void> => {
    while (left-- > 0 && verdicts.length < enough) {
      const verdict = await tryOnce(own, schedule);
      if (isBroken(verdict)) verdicts.push(verdict);
      if (verdicts.length >= enough) over.abort();
    }
  };
  const lanes = Array.from({ length: Math.min(of, options.room.width) }, lane);
  const failed = (await Promise.allSettled(lanes)).find((end) => end.status === 'rejected');
  if (failed && verdicts.length < enough) throw failed.reason;
  return verdicts;
}

async function tryOnce({ tryOut, signal }: SearchOptions, schedule: Schedule): Promise<Verdict> {
  signal.throwIfAborted();
  const verdict = await tryOut(schedule, signal);
  // A run that was ended has a verdict, too: it says that, and nothing of the code.
  signal.throwIfAborted();
  if (verdict.outcome !== 'aborted' || isBroken(verdict) || inconclusive.has(verdict.reason ?? '')) return verdict;
  throw new HumanError(verdict.reason ?? 'aborted', verdict.sentence, verdict.cause);
}

/** What a client's code does to itself: that, too, breaks it. */
const ownDoing: ReadonlySet<string> = new Set<TroubleKind>([
  'threw',
  'hung',
  'ended-early',
  'flooded',
  'out-of-memory',
]);
/** A run that did not come to its end, which says nothing of the code. */
const inconclusive: ReadonlySet<string> = new Set(['scene-stuck', 'operation-failed', 'timeout', 'starved']);

/** Whether a run has broken the code: a check failed, or it ended its own process. */
export function isBroken({ outcome, reason = '' }: Pick<Verdict, 'outcome' | 'reason'>): boolean {
  return outcome === 'violated' || (outcome === 'aborted' && ownDoing.has(reason));
}

function trying(tries: number, { faults, order, situation }: Schedule): Text {
  const instead = order ? text('The commands of two, in another order.', '把两边的命令换一种顺序。') : situation?.words;
  const words = instead ? [instead] : faults.map(inWords);
  const now = {
    en: words.length > 0 ? words.map(({ en }) => en).join(' ') : 'No fault at all.',
    zh: words.length > 0 ? words.map((word) => word['zh-cn']).join('') : '不加任何故障。',
  };
  return text(
    `${tries} ${tries === 1 ? 'schedule' : 'schedules'} tried, none broke it. Now: ${now.en}`,
    `已试 ${tries} 种故障组合，都没有攻破。正在试：${now.zh}`,
  );
}

function confirming({ sentence }: Verdict): Text {
  return text(
    `It broke: ${sentence.en} Trying whether it does so again.`,
    `攻破了：${sentence['zh-cn']}正在确认能否重现。`,
  );
}

function shrinking({ sentence }: Verdict, from: number, to: number): Text {
  return text(
    `It broke: ${sentence.en} Trying with ${to} of the ${from} faults.`,
    `攻破了：${sentence['zh-cn']}正在尝试只用 ${from} 个故障中的 ${to} 个。`,
  );
}
