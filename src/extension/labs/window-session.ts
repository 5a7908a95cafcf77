/**
 * Stores the lab state for this window, including the current selection and each lab's results. It mirrors the state of
 * the lab process but keeps run events only in step mode.
 */

import { codeChoices } from '../../common/course/client-choices.ts';
import { reviewIn } from '../../common/course/code-reviews.ts';
import { type ShownResult, shownResults } from '../../common/course/exercise-results.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { History, HistoryEvent, RunHeader, Verdict } from '../../common/protocol/history.ts';
import type { ExerciseProgress } from '../../common/protocol/panel-messages.ts';
import type { LabState, RunSelection, ViewMessage } from '../../common/protocol/panel-state.ts';
import { challengeOfScene } from '../../common/protocol/step/moves.ts';
import type { StepState } from '../../common/protocol/step/step-state.ts';

export type SceneResult = LabState['results'][number];

/** Scene results by lab ID. */
export type Results = Readonly<Record<string, readonly SceneResult[]>>;

const emptyState: LabState = {
  lab: null,
  services: [],
  scene: '',
  client: '',
  mine: null,
  phase: 'closed',
  results: [],
};

/** The selection for the next run. `mine` is the absolute path of the learner's file. */
export interface Choice {
  readonly scene?: string | undefined;
  readonly client?: string | undefined;
  readonly mine?: string | undefined;
  readonly page?: RunSelection['page'];
  readonly challenge?: string | undefined;
}

export class WindowSession {
  /** The absolute path of the history that this window wrote last. */
  latestHistory: string | undefined;
  #state = emptyState;
  #header: RunHeader | undefined;
  #verdict: Verdict | undefined;
  #stepEvents: HistoryEvent[] | undefined;
  #live = false;
  /** The selection for a lab that is about to become the current lab. */
  #upcoming: (Choice & { readonly lab: string }) | undefined;
  readonly #results: Map<string, readonly SceneResult[]>;
  readonly #progress = new Map<string, ExerciseProgress>();
  readonly #save: (results: Results) => void;
  readonly #listeners = new Set<() => void>();

  /**
   * @param results the results saved by earlier windows
   * @param save called with all results whenever they change
   */
  constructor(results: Results = {}, save: (results: Results) => void = () => {}) {
    this.#results = new Map(Object.entries(results));
    this.#save = save;
  }

  get state(): LabState {
    return this.#state;
  }

  /** The latest run's header, whether or not the run has finished. */
  get header(): RunHeader | undefined {
    return this.#header;
  }

  /** The latest run's verdict, or undefined while the run is in progress. */
  get verdict(): Verdict | undefined {
    return this.#verdict;
  }

  /** The position in the selected challenge. */
  get position(): StepState | undefined {
    const { page, challenge, step } = this.#state;
    return page === 'challenge' && step && step.challenge.id === challenge ? step : undefined;
  }

  /** The events that led to {@link position}. An unfinished run has no history file. */
  get stepHistory(): History | undefined {
    return this.position && this.#header && this.#stepEvents && { header: this.#header, events: [...this.#stepEvents] };
  }

  /** The history file of the selected scene and client. The run that illustrates a review has no result. */
  get selectedHistory(): string | undefined {
    const { lab, scene, client, results } = this.#state;
    const isSelected = (run?: Choice): boolean => run?.scene === scene && run.client === client;
    const isLatest = this.#header?.lab === lab?.id && isSelected(this.#header) && this.#verdict;
    return results.find(isSelected)?.file ?? (isLatest ? this.latestHistory : undefined);
  }

  /** Whether the lab process has a current lab. */
  get live(): boolean {
    return this.#live;
  }

  /** Whether the lab's servers are running or starting. */
  get open(): boolean {
    return this.#state.lab !== null && this.#state.phase !== 'closed';
  }

  /** Returns the latest results of any lab, not just the current one. */
  resultsOf(lab: string): readonly SceneResult[] {
    return this.#results.get(lab) ?? [];
  }

  /** Returns a lab's results as they apply to the learner's current code. */
  shownResultsOf(lab: string): ShownResult[] {
    return shownResults(this.resultsOf(lab), this.progressOf(lab));
  }

  /** The IDs of the labs that have been started in this workspace. */
  get visitedLabs(): string[] {
    return [...this.#results.keys()];
  }

  progressOf(lab: string): ExerciseProgress | undefined {
    return this.#progress.get(lab);
  }

  setProgress(progress: ExerciseProgress): void {
    this.#progress.set(progress.lab, progress);
    this.#changed();
  }

  /** Calls `listener` when the lab state changes, but not for every run event. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The selection for the next run. */
  get chosen(): RunSelection {
    const { scene, client, mine, page = null, challenge } = this.#state;
    return { scene, client, mine, page, ...(page === 'challenge' && { challenge }) };
  }

  /**
   * Returns a lab's selected scene and client. If either selection is missing or invalid, the first available option is
   * used.
   */
  chosenIn(lab: LabInfo): RunSelection {
    const upcoming: Choice = this.#upcoming?.lab === lab.id ? this.#upcoming : {};
    const {
      scene = '',
      client = '',
      mine = null,
      page = null,
      challenge,
    } = this.#state.lab?.id === lab.id ? this.#state : upcoming;
    return {
      scene: idOrFirst(lab.scenes, scene),
      client: idOrFirst(codeChoices(lab), client),
      mine,
      page,
      ...(page === 'challenge' && { challenge }),
    };
  }

  /** Sets the selection with which a lab other than the current one opens. */
  preselect(lab: string, choice: Choice): void {
    this.#upcoming = { ...choice, lab };
  }

  /**
   * Applies a message from the lab process. Returns the message to forward to the panel, which includes the current
   * selection.
   */
  receive(message: ViewMessage): ViewMessage {
    return message.type === 'snapshot' ? this.#receiveSnapshot(message) : this.#receiveBatch(message);
  }

  #receiveBatch(message: Extract<ViewMessage, { type: 'batch' }>): ViewMessage {
    for (const change of message.changes) {
      if (change.type === 'events') this.#record(change.events);
      else if (change.type === 'run') this.#follow(change.header);
      else this.#updateState(change.standing as Partial<LabState> & { run?: null });
    }
    // The verdict is the only run event that affects this state.
    if (message.changes.every((change) => change.type === 'events' && !change.events.some(isVerdict))) return message;
    this.#changed();
    return { ...message, changes: [...message.changes, { type: 'standing', standing: this.chosen }] };
  }

  /** Records that the lab process and its servers have stopped. The lab stays selected, so the next run restarts it. */
  closed(): void {
    this.#live = false;
    this.#state = { ...this.#state, services: [], phase: 'closed', step: null };
    this.#changed();
  }

  /**
   * Selects a scene or client. The caller can also select a lab, provided that no lab is open. The panel shows the
   * selected lab immediately, but the lab's servers do not start until the next run.
   */
  choose({ lab, ...choice }: Choice & { lab?: LabInfo }): void {
    // Servers keep running when the user switches labs. Keep their status, but discard failures from the previous lab.
    const services = this.#state.services.filter(({ state }) => state !== 'failed');
    const before = lab
      ? { ...emptyState, ...this.chosenIn(lab), lab, services, results: [...this.resultsOf(lab.id)] }
      : this.#state;
    const { scene = before.scene, client = before.client, mine = before.mine, challenge = before.challenge } = choice;
    const page = choice.page ?? (choice.scene || choice.client ? null : before.page);
    this.#state = { ...before, scene, client, mine, page, challenge };
    this.#changed();
  }

  /** Builds a snapshot from the host's state, for rendering the panel when no lab process is running. */
  snapshot(): ViewMessage {
    return { type: 'snapshot', seq: 0, now: -1, view: { ...this.#state, run: null } };
  }

  #receiveSnapshot(message: Extract<ViewMessage, { type: 'snapshot' }>): ViewMessage {
    const { run, ...standing } = message.view;
    // A new lab process has not opened a lab yet. Keep displaying the lab that the user is viewing.
    if (!standing.lab && this.#state.lab) return { ...message, view: { ...this.#state, run: null } };
    this.#updateState(standing);
    this.#begin(run?.header);
    this.#record(run?.events ?? []);
    this.#changed();
    return { ...message, view: { ...this.#state, run } };
  }

  #updateState({ run, ...standing }: Partial<LabState> & { run?: null }): void {
    this.#state = { ...this.#state, ...standing, ...(standing.lab ? this.chosenIn(standing.lab) : this.chosen) };
    this.#live ||= Boolean(standing.lab);
    if (run === null) this.#begin(undefined);
  }

  /** Selects the displayed run's scene and client, even if a fault search started the run rather than the user. */
  #follow(header: RunHeader): void {
    this.#begin(header);
    if (!this.#stepEvents) this.#state = { ...this.#state, scene: header.scene, client: header.client, page: null };
  }

  #begin(header: RunHeader | undefined): void {
    this.#header = header;
    this.#verdict = undefined;
    // A workspace lab may give a scene an ID that looks like a challenge's.
    const isScene = this.#state.lab?.scenes.some(({ id }) => id === header?.scene);
    this.#stepEvents = header && challengeOfScene(header.scene) && !isScene ? [] : undefined;
  }

  #record(events: readonly HistoryEvent[]): void {
    this.#stepEvents = this.#stepEvents?.concat(events);
    this.#verdict = events.findLast(isVerdict) ?? this.#verdict;
  }

  #changed(): void {
    const { lab, client, results } = this.#state;
    if (this.#upcoming?.lab === lab?.id) this.#upcoming = undefined;
    // The panel displays a default lab before any is started. Neither that nor a review counts as a visit.
    const isVisited = lab && !reviewIn(lab, client) && (this.open || results.length > 0 || this.#results.has(lab.id));
    if (isVisited && this.resultsOf(lab.id) !== results) {
      this.#results.set(lab.id, results);
      this.#save(Object.fromEntries(this.#results));
    }
    for (const listener of this.#listeners) listener();
  }
}

function idOrFirst(all: readonly { readonly id: string }[], wanted: string): string {
  return (all.find(({ id }) => id === wanted) ?? all[0])?.id ?? '';
}

function isVerdict(event: HistoryEvent): event is Verdict {
  return event.type === 'verdict';
}
