/** Displays runs in the panel and saves their histories. Supports both live runs and completed background runs. */

import { rm } from 'node:fs/promises';
import { reviewIn } from '../../common/course/code-reviews.ts';
import type { FaultKind } from '../../common/faults/faults.ts';
import { newHistoryFile } from '../../common/history/history-folder.ts';
import { HistoryWriter } from '../../common/history/write.ts';
import type { HistoryEvent, LogLine, Verdict } from '../../common/protocol/history.ts';
import type { View } from '../../common/protocol/panel-state.ts';
import { isSearchScene } from '../../common/protocol/search-scenes.ts';
import { isFailure, isUntested } from '../../common/verdicts/scene-evidence.ts';
import type { RunResult } from '../../engine/run/plan-runner.ts';
import { Run, type RunOptions, type RunRequest } from '../../engine/run/run.ts';
import type { RunTiming } from '../../engine/scheduling/run-scheduler.ts';
import type { ViewPublisher } from './view-publisher.ts';

export interface SavedRun {
  readonly verdict: Verdict;
  /** Absolute path of the history. */
  readonly file: string;
  /** Duration in milliseconds. */
  readonly duration: number;
  /** The clients' log output. */
  readonly output: readonly LogLine[];
}

/** `revision` identifies the learner's code in the published result. */
type LiveRequest = RunRequest & { readonly revision?: string | undefined };

export interface PresenterOptions extends Pick<RunOptions, 'services' | 'log'> {
  /** Returns the configured history folder. */
  historyFolder(): string;
}

/** Maximum number of attempts at a live run when the machine is overloaded. */
const attempts = 3;

export class RunPresenter {
  readonly #options: PresenterOptions;
  readonly #publisher: ViewPublisher;
  #run: Run | undefined;

  constructor(publisher: ViewPublisher, options: PresenterOptions) {
    this.#publisher = publisher;
    this.#options = options;
  }

  /** Whether a live run is in progress. */
  get busy(): boolean {
    return this.#run !== undefined;
  }

  /** Returns the live run's clock in nanoseconds, or -1 if there is no live run. */
  now(): number {
    return this.#run?.now() ?? -1;
  }

  /**
   * Injects or heals a fault in the live run.
   * @throws HumanError 'no-such-fault'
   */
  async fault(fault: FaultKind, target: string, on: boolean): Promise<void> {
    await this.#run?.fault(fault, target, on);
  }

  /**
   * Runs a plan and displays its events as they happen. Retries if the machine was too overloaded to produce a reliable
   * verdict.
   */
  async runLive(request: LiveRequest): Promise<SavedRun> {
    const began = performance.now();
    for (let attempt = 1; ; attempt++) {
      const { starved, ...running } = await this.#runLive(request, attempt > 1);
      if (!starved || attempt === attempts || request.signal.aborted) {
        return { ...running, duration: Math.round(performance.now() - began) };
      }
      await rm(running.file, { force: true });
    }
  }

  async #runLive(request: LiveRequest, alone: boolean): Promise<Omit<SavedRun, 'duration'> & RunTiming> {
    const { services, log, historyFolder } = this.#options;
    let writer: HistoryWriter | undefined;
    const output: LogLine[] = [];
    const run = new Run({
      ...request,
      services,
      alone,
      log,
      onHeader: async (header) => {
        writer = await HistoryWriter.create(file, header);
        this.#publisher.run(header);
      },
      onEvents: (events) => {
        for (const event of events) writer?.append(event);
        output.push(...events.filter(isOutput));
        this.#publisher.events(events);
      },
    });
    const file: string = await newHistoryFile(historyFolder(), run.id);
    this.#run = run;
    this.#publisher.update({ phase: 'running' });
    try {
      const verdict = await run.execute();
      this.#run = undefined;
      this.#publisher.update({
        phase: services.has(request.plan.servers) ? 'ready' : 'closed',
        results: this.#results(request.label, verdict, file, request.revision),
      });
      return { verdict: writer?.budget.annotate(verdict) ?? verdict, file, output, ...run.timing };
    } finally {
      this.#run = undefined;
      this.#publisher.flush();
      await writer?.close();
    }
  }

  /** Saves a background run and publishes its result. Returns the path to the history file and the saved verdict. */
  async save(run: RunResult, revision?: string): Promise<Pick<SavedRun, 'file' | 'verdict'>> {
    const saved = await this.write(run);
    this.#publisher.update({ results: this.#results(run.header, run.verdict, saved.file, revision) });
    return saved;
  }

  /** Like {@link save}, but does not publish a result. */
  async write({ header, events, verdict }: RunResult): Promise<Pick<SavedRun, 'file' | 'verdict'>> {
    const file = await newHistoryFile(this.#options.historyFolder(), header.run);
    const writer = await HistoryWriter.create(file, header);
    for (const event of events) writer.append(event);
    await writer.close();
    return { file, verdict: writer.budget.annotate(verdict) };
  }

  /** Shows a finished background run. */
  show({ header, events }: RunResult): void {
    this.#publisher.run(header);
    this.#publisher.events(events);
    this.#publisher.flush();
  }

  /** Hides the displayed run if this background run is a newer result for the same scene and client. */
  hideSuperseded({ header }: RunResult): void {
    const shown = this.#publisher.view.run?.header;
    if (shown?.scene === header.scene && shown.client === header.client) this.#publisher.update({ run: null });
  }

  /** Returns the latest result for each scene and client, including this new result. */
  #results(
    { scene, client }: RunRequest['label'],
    { outcome, reason, expected, figures, incomplete }: Verdict,
    file: string,
    revision: string | undefined,
  ): View['results'] {
    const { results, lab } = this.#publisher.view;
    // A scene that illustrates a review is not progress in the lab.
    if (reviewIn(lab, client) && !isSearchScene(scene)) return results;
    const last = results.find((known) => known.scene === scene && known.client === client);
    const before = last?.file === undefined ? {} : { before: last.file };
    const untested = isUntested({ incomplete }) ? { untested: true } : {};
    const more = { ...untested, ...(reason ? { reason } : {}), ...(figures ? { figures } : {}), ...before };
    const earlierFailure = last?.revision === revision ? last?.failure : undefined;
    const code = revision ? { revision, failure: isFailure({ outcome, reason }) ? file : earlierFailure } : {};
    return [...results.filter((known) => known !== last), { scene, client, outcome, expected, ...more, ...code, file }];
  }
}

export function isOutput(event: HistoryEvent): event is LogLine {
  return event.type === 'log';
}
