/** A run that advances only when it is given moves. */

import type { HistoryEvent, RunHeader, Verdict } from '../../common/protocol/history.ts';
import type { PlayedMove, Position } from '../../common/protocol/step/step-state.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { Run, type RunOptions } from '../run/run.ts';
import type { Stage } from '../stage/stage.ts';
import { adaptMove, findMove, finishRun } from './play-moves.ts';
import { DisturbedRun } from './settler.ts';
import { StepScheduler } from './step-scheduler.ts';
import { type StepWorkload, stepLease } from './step-workload.ts';

/** The time limit for one batch of moves, in milliseconds. */
const limit = 120_000;

export interface SteppedRunOptions extends Omit<RunOptions, 'onHeader' | 'onEvents'> {
  /** Replaces the plan's workload. */
  readonly workload: StepWorkload;
  /** Returns whether the run can end after a move, because its history already decides it. */
  isOver(events: readonly HistoryEvent[]): boolean;
}

export interface Batch {
  readonly moves: readonly string[];
  readonly adapt: boolean;
  /** Chooses each further move. */
  choose?(survey: ReturnType<StepScheduler['survey']>): string;
}

export interface Reached extends Position {
  readonly header: RunHeader;
  readonly events: readonly HistoryEvent[];
  readonly skipped: string[];
  readonly verdict?: Verdict;
}

export class SteppedRun {
  /** Whether the run can wait for more moves. A run whose clocks cannot be stopped can wait only before its start. */
  canContinue = true;
  readonly played: PlayedMove[] = [];
  readonly #options: SteppedRunOptions;
  readonly #run: Run;
  readonly #ended: Promise<Verdict>;
  readonly #header = Promise.withResolvers<RunHeader>();
  readonly #events: HistoryEvent[] = [];
  #next = Promise.withResolvers<Batch | undefined>();
  #paused = Promise.withResolvers<undefined>();
  #position: Omit<Position, 'played'> = { actors: [], moves: [] };
  #skipped: string[] = [];
  #isDisturbed = false;

  constructor(options: SteppedRunOptions) {
    const { plan } = options;
    this.#options = options;
    this.#run = new Run({
      ...options,
      plan: {
        ...plan,
        stepped: true,
        skipsTime: true,
        servers: plan.servers.map((one) => (one.sessionTimeout ? { ...one, sessionTimeout: stepLease } : one)),
        watch: [...new Set([...plan.watch, 'waiting/'])],
        workload: (stage) => this.#workload(stage),
      },
      played: this.played,
      onHeader: this.#header.resolve,
      onEvents: (events) => void this.#events.push(...events),
    });
    this.#ended = this.#run.execute().finally(() => {
      this.canContinue = false;
    });
    this.#ended.catch(() => {});
  }

  /** Plays more moves. Returns undefined if the wait for them disturbed the run, so that a new run must replay them all. */
  async play(batch: Batch, signal: AbortSignal): Promise<Reached | undefined> {
    this.#paused = Promise.withResolvers();
    this.#next.resolve(batch);
    const slow = text(`The moves did not finish within ${limit / 1000} s.`, `这些步在 ${limit / 1000} 秒内没有走完。`);
    const timer = setTimeout(() => this.#run.abort(new HumanError('timeout', slow)), limit);
    const cancel = (): void => this.#run.abort(signal.reason);
    signal.addEventListener('abort', cancel);
    try {
      const verdict = await Promise.race([this.#paused.promise, this.#ended]);
      signal.throwIfAborted();
      if (this.#isDisturbed) return undefined;
      const soFar = { events: [...this.#events], played: [...this.played], skipped: this.#skipped };
      const reached = { ...this.#position, ...soFar, header: await this.#header.promise };
      if (!verdict) return reached;
      return {
        ...reached,
        verdict,
        moves: [],
        actors: reached.actors.map((one) => ({ ...one, steps: [], moves: [] })),
      };
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', cancel);
    }
  }

  /** Ends a waiting run without a result. Unlike an abort, this keeps its processes for the next run. */
  async discard(): Promise<void> {
    this.#next.resolve(undefined);
    await this.#ended.catch(() => {});
  }

  async #workload(stage: Stage): Promise<void> {
    const scheduler = new StepScheduler(stage, stage.stepping, this.#options.workload);
    try {
      await Promise.race([this.#serve(stage, scheduler), scheduler.scripts.failure]);
    } catch (error) {
      this.#isDisturbed = error instanceof DisturbedRun;
      throw error;
    }
  }

  async #serve(stage: Stage, scheduler: StepScheduler): Promise<void> {
    const { clock, recorder } = stage.stepping;
    const nextBatch = async (): Promise<Batch> => {
      const batch = await this.#next.promise;
      this.#next = Promise.withResolvers();
      if (!batch) throw new DisturbedRun();
      return batch;
    };
    // Nothing has been invoked yet, so this wait cannot disturb the run.
    await clock.stop();
    let batch = await nextBatch();
    await clock.resume();
    await scheduler.start();
    for (;;) {
      const isOver = await this.#playBatch(stage, scheduler, batch);
      const { actors, moves } = scheduler.survey();
      this.#position = { actors, moves: [...moves, 'finish'] };
      if (isOver) return;
      recorder.settle();
      this.canContinue = clock.canStop;
      this.#paused.resolve(undefined);
      batch = await scheduler.pause(nextBatch);
    }
  }

  /** Returns whether the run is over. */
  async #playBatch(stage: Stage, scheduler: StepScheduler, { moves, adapt, choose }: Batch): Promise<boolean> {
    const { workload, isOver } = this.#options;
    const left = [...moves];
    const isIdle = (): boolean =>
      scheduler.scripts.unfinished.length === 0 && !scheduler.survey().options.some(({ kind }) => kind === 'run');
    this.#skipped = [];
    let isDecided = false;
    while (!isDecided && !isIdle()) {
      const move = left.shift() ?? choose?.(scheduler.survey());
      if (move === undefined) return false;
      if (move === 'finish') {
        this.played.push({ move, time: stage.stepping.recorder.now() });
        break;
      }
      const option = await (adapt ? adaptMove(scheduler, move, this.played) : findMove(scheduler, move));
      if (option) await scheduler.play(option, this.played);
      else this.#skipped.push(move, ...(adapt ? [] : left.splice(0)));
      isDecided = isOver(stage.history());
    }
    this.#skipped.push(...left.filter((move) => move !== 'finish'));
    if (!isDecided) await finishRun(stage, scheduler, workload, this.played);
    return true;
  }
}
