/**
 * Stores the panel's state. The store mirrors the lab process's view by applying numbered batches of changes. It also
 * keeps a model of each run.
 */
import type { HistoryEvent, RunHeader } from '../../src/common/protocol/history.ts';
import type {
  ExerciseProgress,
  Interview,
  LatestViewData,
  LessonState,
  SearchCoverage,
  StepStatus,
  ToPanel,
} from '../../src/common/protocol/panel-messages.ts';
import {
  applyChange,
  type Change,
  emptyView,
  type View,
  type ViewMessage,
} from '../../src/common/protocol/panel-state.ts';
import type { PracticePage } from '../../src/common/protocol/practice.ts';
import type { Language } from '../../src/common/text/text.ts';
import { withMoney } from '../model/money.ts';
import { RunModel } from '../model/run-model.ts';
import { positionIn } from '../step/position.ts';

type Batch = Extract<ViewMessage, { type: 'batch' }>;

export class Store {
  view: View = emptyView;
  language: Language = 'en';
  #data: LatestViewData = {};
  /** The displayed run: the latest run, or an earlier run of the selected scene and client. */
  model: RunModel | undefined;
  /** The view's current run, which grows while it is live. */
  #latest: RunModel | undefined;
  #past: readonly RunModel[] = [];
  /** A counter that increases whenever a different run or snapshot is displayed. */
  generation = 0;
  #seq: number | undefined;
  #asked = false;
  /** The run's clock (nanoseconds) and the panel's clock (milliseconds) at the same instant. */
  #clock: { readonly run: number; readonly here: number } | undefined;
  readonly #requestSnapshot: () => void;

  /** @param requestSnapshot requests a new snapshot after a batch was missed */
  constructor(requestSnapshot: () => void) {
    this.#requestSnapshot = requestSnapshot;
  }

  /** @param here the value of `performance.now()` when the message arrived */
  receive(message: Exclude<ToPanel, { type: 'reveal' | 'scroll' }>, here: number): void {
    if (message.type === 'hello') this.language = message.language;
    else if (message.type === 'chosen') this.#change({ type: 'standing', standing: message.chosen });
    else if (message.type === 'past') {
      this.#past = message.runs.map(({ header, events }) => this.#folded(header, events));
      this.#choose();
    } else if (message.type !== 'view') this.#data = { ...this.#data, [message.type]: message };
    else if (message.message.type === 'batch') this.#batch(message.message, here);
    else this.#snapshot(message.message, here);
  }

  #snapshot({ seq, view, now }: Exclude<ViewMessage, Batch>, here: number): void {
    this.#seq = seq;
    this.#asked = false;
    this.view = view;
    this.#fold();
    this.#setClock(now, here);
  }

  get interview(): Interview | null {
    return this.#data.interview?.interview ?? null;
  }

  get stepStatus(): StepStatus {
    return this.#data['step-busy'] ?? { busy: false };
  }

  /** The learner's progress in the current lab. */
  get exercise(): ExerciseProgress | undefined {
    return this.#data.exercise?.lab === this.view.lab?.id ? this.#data.exercise : undefined;
  }

  get lesson(): LessonState | undefined {
    return this.#data.learning?.lab === this.view.lab?.id ? this.#data.learning : undefined;
  }

  get practice(): PracticePage | undefined {
    return this.#data.practice?.practice.client === this.view.client ? this.#data.practice.practice : undefined;
  }

  /** The code coverage of the last fault search, if that search tested the selected file. */
  get coverage(): SearchCoverage | undefined {
    return this.#data.coverage?.coverage?.mine === this.view.mine ? this.#data.coverage.coverage : undefined;
  }

  /** Whether a run is in progress. */
  get live(): boolean {
    return (
      this.#clock !== undefined && this.model !== undefined && this.model.verdict === undefined && !this.model.position
    );
  }

  /** Returns the current time of a live run, or the end of a finished run, in nanoseconds. */
  now(here: number): number {
    const end = this.model?.end ?? 0;
    if (!this.live || !this.#clock) return end;
    return Math.max(end, this.#clock.run + (here - this.#clock.here) * 1e6);
  }

  #batch(batch: Batch, here: number): void {
    if (this.#seq === undefined || this.#asked) return;
    // An old batch can arrive after a newer snapshot.
    if (batch.seq <= this.#seq) return;
    if (batch.seq !== this.#seq + 1) {
      this.#asked = true;
      this.#requestSnapshot();
      return;
    }
    this.#seq = batch.seq;
    for (const change of batch.changes) this.#change(change);
    this.#setClock(batch.now, here);
  }

  #change(change: Change): void {
    const { run } = this.view;
    this.view = applyChange(this.view, change);
    if (this.view.run !== run) this.#fold();
    else if (change.type === 'standing') this.#choose();
    if (change.type === 'events') for (const event of change.events) this.#latest?.add(this.#formatted(event));
  }

  #fold(): void {
    const { run } = this.view;
    this.#latest = run ? this.#folded(run.header, run.events) : undefined;
    this.model = undefined;
    this.#choose();
    this.generation++;
  }

  #folded(header: RunHeader, events: readonly HistoryEvent[]): RunModel {
    return new RunModel(
      header,
      events.map((event) => this.#formatted(event)),
      this.view.lab?.meanings,
    );
  }

  /** Formats an event's money fields for display. */
  #formatted(event: HistoryEvent): HistoryEvent {
    return withMoney(event, this.view.lab?.meanings?.money);
  }

  get #all(): readonly RunModel[] {
    return this.#latest ? [this.#latest, ...this.#past] : this.#past;
  }

  /**
   * The runs that can be compared with the displayed run once it has finished. The list contains each other client's
   * latest run of the same scene, followed by the current client's previous run.
   */
  get others(): readonly RunModel[] {
    const { model } = this;
    if (!model?.verdict) return [];
    const { lab, scene, client } = model.header;
    const ended = this.#all.filter(
      (one) => one !== model && one.verdict && one.header.lab === lab && one.header.scene === scene,
    );
    const isLatest = (one: RunModel): boolean =>
      ended.find(({ header }) => header.client === one.header.client) === one;
    return ended
      .filter(isLatest)
      .sort((a, b) => Number(a.header.client === client) - Number(b.header.client === client));
  }

  /** Displays the latest run of the selected scene and client, if there is one. */
  #choose(): void {
    const { lab, scene, client } = this.view;
    const isChosen = ({ header }: RunModel): boolean =>
      header.lab === lab?.id && header.scene === scene && header.client === client;
    const position = positionIn(this.view);
    if (this.#latest) this.#latest.position = position;
    const chosen = position ? this.#latest : this.view.page ? undefined : (this.#all.find(isChosen) ?? this.#latest);
    if (chosen === this.model) return;
    this.model = chosen;
    this.generation++;
  }

  #setClock(run: number, here: number): void {
    this.#clock = run < 0 ? undefined : { run, here };
  }
}
