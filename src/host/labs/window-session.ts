/** What this window knows of its lab: what is chosen, the lab process's view without the run's events, and each lab's results. */

import type { LabInfo } from '../../protocol/catalogue.ts';
import { codeChoices } from '../../protocol/client-choices.ts';
import type { HistoryEvent, RunHeader, Verdict } from '../../protocol/history.ts';
import type { LabState, RunSelection, ViewMessage } from '../../protocol/panel-state.ts';

export type SceneResult = LabState['results'][number];

/** By lab. */
export type Results = Readonly<Record<string, readonly SceneResult[]>>;

const nothing: LabState = { lab: null, services: [], scene: '', client: '', mine: null, phase: 'closed', results: [] };

/** What Run runs; `mine` is the learner's own file, an absolute path. */
export interface Choice {
  readonly scene?: string | undefined;
  readonly client?: string | undefined;
  readonly mine?: string | undefined;
}

export class WindowSession {
  /** The absolute path of the history that this window wrote last. */
  latestHistory: string | undefined;
  #standing = nothing;
  #header: RunHeader | undefined;
  #verdict: Verdict | undefined;
  #live = false;
  readonly #results: Map<string, readonly SceneResult[]>;
  readonly #save: (results: Results) => void;
  readonly #listeners = new Set<() => void>();

  /**
   * @param results those of earlier windows
   * @param save called with all results whenever there is another
   */
  constructor(results: Results = {}, save: (results: Results) => void = () => {}) {
    this.#results = new Map(Object.entries(results));
    this.#save = save;
  }

  get state(): LabState {
    return this.#standing;
  }

  /** Of the latest run, whether or not it has ended. */
  get header(): RunHeader | undefined {
    return this.#header;
  }

  /** Of the latest run; nothing while it is under way. */
  get verdict(): Verdict | undefined {
    return this.#verdict;
  }

  /** Whether the lab process has a current lab. */
  get live(): boolean {
    return this.#live;
  }

  /** Whether the lab's services are up or on their way. */
  get open(): boolean {
    return this.#standing.lab !== null && this.#standing.phase !== 'closed';
  }

  /** Latest results of a lab, also of one that is not the current one. */
  resultsOf(lab: string): readonly SceneResult[] {
    return this.#results.get(lab) ?? [];
  }

  /** Calls `listener` after every change of the standing, not for every event of a run; returns what ends that. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** What Run runs. */
  get chosen(): RunSelection {
    const { scene, client, mine } = this.#standing;
    return { scene, client, mine };
  }

  /** What is chosen in a lab, as far as it has that (still); otherwise its first scene and its first client. */
  chosenIn(lab: LabInfo): RunSelection {
    const { scene, client, mine } = this.#standing.lab?.id === lab.id ? this.#standing : nothing;
    return { scene: among(lab.scenes, scene), client: among(codeChoices(lab), client), mine };
  }

  /** Takes a message of the lab process; returns it as the panel is to have it, with what is chosen. */
  receive(message: ViewMessage): ViewMessage {
    return message.type === 'snapshot' ? this.#receiveSnapshot(message) : this.#receiveBatch(message);
  }

  #receiveBatch(message: Extract<ViewMessage, { type: 'batch' }>): ViewMessage {
    for (const change of message.changes) {
      if (change.type === 'events') this.#note(change.events);
      else if (change.type === 'run') this.#follow(change.header);
      else this.#stand(change.standing as Partial<LabState> & { run?: null });
    }
    // A run's many events change nothing here, but its verdict does.
    if (message.changes.every((change) => change.type === 'events' && !change.events.some(isVerdict))) return message;
    this.#changed();
    return { ...message, changes: [...message.changes, { type: 'standing', standing: this.chosen }] };
  }

  /** The lab process is gone, and the services with it; the lab stays chosen, so that Run starts it again. */
  closed(): void {
    this.#live = false;
    this.#standing = { ...this.#standing, services: [], phase: 'closed' };
    this.#changed();
  }

  /** Chooses a scene or a client; or a lab, while none is open: the panel shows it, and Run starts it. */
  choose({ lab, ...choice }: Choice & { lab?: LabInfo }): void {
    // Servers outlive the lab that started them, but that lab's failures do not.
    const services = this.#standing.services.filter(({ state }) => state !== 'failed');
    const before = lab
      ? { ...nothing, ...this.chosenIn(lab), lab, services, results: [...this.resultsOf(lab.id)] }
      : this.#standing;
    const { scene = before.scene, client = before.client, mine = before.mine } = choice;
    this.#standing = { ...before, scene, client, mine };
    this.#changed();
  }

  /** The view as far as the host knows it, for a panel that is drawn while no lab process runs. */
  snapshot(): ViewMessage {
    return { type: 'snapshot', seq: 0, now: -1, view: { ...this.#standing, run: null } };
  }

  #receiveSnapshot(message: Extract<ViewMessage, { type: 'snapshot' }>): ViewMessage {
    const { run, ...standing } = message.view;
    // A process that has just come up knows of no lab; what the person has in sight stays.
    if (!standing.lab && this.#standing.lab) return { ...message, view: { ...this.#standing, run: null } };
    this.#stand(standing);
    this.#begin(run?.header);
    this.#note(run?.events ?? []);
    this.#changed();
    return { ...message, view: { ...this.#standing, run } };
  }

  #stand({ run, ...standing }: Partial<LabState> & { run?: null }): void {
    this.#standing = { ...this.#standing, ...standing, ...(standing.lab ? this.chosenIn(standing.lab) : this.chosen) };
    this.#live ||= Boolean(standing.lab);
    if (run === null) this.#begin(undefined);
  }

  /** A run that comes into sight is chosen, also one that nobody has asked for by name: what a search has found. */
  #follow(header: RunHeader): void {
    this.#standing = { ...this.#standing, scene: header.scene, client: header.client };
    this.#begin(header);
  }

  #begin(header: RunHeader | undefined): void {
    this.#header = header;
    this.#verdict = undefined;
  }

  #note(events: readonly HistoryEvent[]): void {
    this.#verdict = events.findLast(isVerdict) ?? this.#verdict;
  }

  #changed(): void {
    const { lab, results } = this.#standing;
    if (lab && this.resultsOf(lab.id) !== results) {
      this.#results.set(lab.id, results);
      this.#save(Object.fromEntries(this.#results));
    }
    for (const listener of this.#listeners) listener();
  }
}

function among(all: readonly { readonly id: string }[], wanted: string): string {
  return (all.find(({ id }) => id === wanted) ?? all[0])?.id ?? '';
}

function isVerdict(event: HistoryEvent): event is Verdict {
  return event.type === 'verdict';
}
