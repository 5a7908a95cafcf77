/**
 * A lab session, as used by the editor and the CLI. It manages the open lab, its runs and searches, and the view state.
 */

import type { FaultKind } from '../../common/faults/faults.ts';
import type { PublishedCaseName } from '../../common/faults/published-faults.ts';
import type { LabInfo, SceneInfo } from '../../common/protocol/catalogue.ts';
import type { ProgressCount } from '../../common/protocol/ipc-responses.ts';
import type { View, ViewMessage } from '../../common/protocol/panel-state.ts';
import { isSupplement, type SearchResult } from '../../common/protocol/search-result.ts';
import { parseSettings } from '../../common/protocol/settings.ts';
import type { StepState } from '../../common/protocol/step/step-state.ts';
import { fallbackNotices } from '../../common/servers/server-kinds.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { faultCaseSceneInfo } from '../../common/verdicts/search-summary.ts';
import { namesOf } from '../../engine/processes/process-spec.ts';
import type { RunRequest } from '../../engine/run/run.ts';
import { describeSchedule } from '../../engine/search/descriptions.ts';
import type { Schedule } from '../../engine/search/fault-schedule.ts';
import type { InjectionCoverage } from '../../engine/search/injection-coverage.ts';
import type { Progress } from '../../servers/runtimes/runtime.ts';
import type { Challenge } from '../challenge.ts';
import { foundChallenge } from '../found/found-challenge.ts';
import type { Lab, Scene } from '../lab.ts';
import { runRequestOf, scheduledScene } from '../lab-plan.ts';
import { knownFailureOf } from '../lessons/known-failures.ts';
import { type Code, codeOf, findById, findScene, noLab, noSearch, unknownId } from '../lookup.ts';
import { breakMyCode, type SearchLimits } from './break-my-code.ts';
import type { CodeChoice, RunChoice, StepChoice } from './choices.ts';
import { LabServers, type LabServersOptions, settingsChanged } from './lab-servers.ts';
import { isOutput, RunPresenter, type SavedRun } from './run-presenter.ts';
import { requireServerVersions } from './server-version-check.ts';
import { SessionTasks, type Task, type TaskOptions } from './session-tasks.ts';
import { StepSession } from './step-session.ts';
import { ViewPublisher } from './view-publisher.ts';

export interface LabSessionOptions extends TaskOptions, Pick<LabServersOptions, 'chooseRuntime' | 'serviceOf'> {
  readonly labs: readonly Lab[];
  readonly catalogue: readonly LabInfo[];
  /** Called when a lab opens, if MariaDB stands in for MySQL. */
  notify?(message: Text): void;
  onView?(message: ViewMessage): void;
  log?(line: string): void;
}

type GeneratedScene = { readonly scene: Scene; readonly info: SceneInfo };

export class LabSession {
  #options: LabSessionOptions;
  readonly #publisher: ViewPublisher;
  readonly #servers: LabServers;
  readonly #presenter: RunPresenter;
  readonly #steps: StepSession;
  /**
   * The open lab. `map` is the coverage map from its last systematic search, and `generated` has the scenes that
   * replay the search's failure and the selected fault case.
   */
  #open:
    | { readonly lab: Lab; readonly info: LabInfo; map?: InjectionCoverage; generated?: GeneratedScene[] }
    | undefined;
  readonly #tasks: SessionTasks;
  /** The last schedule that broke each of the learner's files, by path. */
  readonly #lastFailures = new Map<string, Schedule>();
  /** True once the panel has shown an unexpected result for the current batch of background runs. */
  #shown = false;

  constructor(options: LabSessionOptions) {
    const { onView = () => {}, log = () => {} } = options;
    this.#options = options;
    this.#tasks = new SessionTasks(options);
    this.#publisher = new ViewPublisher(() => this.#presenter.now(), onView);
    this.#servers = new LabServers({ ...options, log, changed: (services) => this.#publisher.update({ services }) });
    const historyFolder = (): string => this.#servers.settings.historyFolder;
    this.#presenter = new RunPresenter(this.#publisher, { services: this.#servers.runner.servers, log, historyFolder });
    this.#steps = new StepSession(this.#publisher, this.#presenter, { services: this.#servers.runner.servers, log });
  }

  /**
   * Stores new settings. The next call to `open` replaces any servers that no longer match the settings. Runs that are
   * using outdated external servers are canceled immediately.
   * @throws HumanError 'bad-setting' if a setting is invalid.
   */
  configure(raw: unknown): void {
    this.#servers.settings = parseSettings(raw);
    if (this.#servers.outdated) void this.#cancel(settingsChanged());
  }

  /** The ID of the open lab. */
  get current(): string | undefined {
    return this.#open?.lab.id;
  }

  /** @throws HumanError 'unknown-lab' */
  findLab(id: string): Lab {
    return findById('lab', this.#options.labs, id);
  }

  /**
   * Replaces all lab definitions, including the definition of the open lab. Runs that are already in progress continue
   * to use the old definition.
   */
  setLabs(labs: readonly Lab[], catalogue: readonly LabInfo[]): void {
    this.#options = { ...this.#options, labs, catalogue };
    const lab = labs.find(({ id }) => id === this.current);
    const info = catalogue.find(({ id }) => id === this.current);
    if (!lab || !info || lab === this.#open?.lab) return;
    this.#open = { lab, info };
    this.#publisher.update({ lab: info });
  }

  /**
   * Aborts all runs, opens a lab and starts its servers.
   * @param results the results from the last time that the lab was open
   * @throws HumanError 'unknown-lab' or 'server-too-old', an error from the runtime, or the signal's abort reason.
   */
  async open(
    id: string,
    signal: AbortSignal,
    progress: (progress: Progress) => void,
    results: View['results'] = [],
  ): Promise<void> {
    const lab = this.findLab(id);
    const info = findById('lab', this.#options.catalogue, id);
    await this.abort();
    const changes = this.#open?.lab !== lab;
    if (changes) this.#open = { lab, info };
    const shown = changes ? { lab: info, results } : this.#publisher.view;
    this.#publisher.update({ lab: shown.lab, phase: 'starting', results: shown.results });
    try {
      await this.#servers.start(lab, signal, progress);
      const { servers } = this.#servers.runner;
      requireServerVersions(info.services, servers);
      const nodes = info.services.flatMap(({ id }) => servers.node(id) ?? []);
      for (const notice of fallbackNotices(nodes)) this.#options.notify?.(notice);
      this.#publisher.update({ phase: 'ready' });
    } catch (error) {
      this.#publisher.update({ phase: 'closed' });
      throw error;
    } finally {
      // Flush now, so that the caller receives the updated view before the response.
      this.#publisher.flush();
    }
  }

  /**
   * Aborts all runs, then runs a scene and publishes its events as they happen.
   * @throws HumanError 'no-lab', 'unknown-scene' or 'unknown-client' if the selection is invalid.
   * @throws HumanError 'not-ready' if the servers are not running.
   */
  async run(choice: RunChoice, signal: AbortSignal, debug?: RunRequest['debug']): Promise<SavedRun> {
    await this.abort();
    const { lab, scene, code } = this.#resolve(choice);
    const names = namesOf(scene.processes);
    if (debug && !names.includes(debug.process)) throw unknownId('client', debug.process, names);
    return this.#tasks.start(code, signal, (runnable, runSignal) =>
      this.#presenter.runLive({
        ...runRequestOf(lab, scene, runnable, choice.faultless),
        signal: runSignal,
        debug,
        // The learner is watching, so a failure on a quiet machine is reported at once.
        confirm: 'if-busy',
        revision: choice.revision,
      }),
    );
  }

  /**
   * Aborts any live run, then runs a scene in parallel with other background runs. The panel shows the first run that
   * has an unexpected result.
   * @throws the same errors as {@link run}.
   * @throws HumanError 'cancelled' or the signal's abort reason if the run is aborted.
   */
  async runInBackground(choice: RunChoice, signal: AbortSignal): Promise<SavedRun> {
    if (this.#presenter.busy || this.#steps.isActive) await this.abort();
    const { lab, scene, code } = this.#resolve(choice);
    return this.#startInBackground(code, signal, async (runnable, runSignal) => {
      const request = runRequestOf(lab, scene, runnable, choice.faultless);
      const run = await this.#servers.runner.run({ ...request, signal: runSignal, confirm: 'always' });
      runSignal.throwIfAborted();
      if (!run.verdict.expected && !this.#shown) {
        this.#shown = true;
        this.#presenter.show(run);
      } else this.#presenter.hideSuperseded(run);
      return {
        ...(await this.#presenter.save(run, choice.revision)),
        duration: run.duration,
        output: run.events.filter(isOutput),
      };
    });
  }

  /**
   * Aborts all runs, then searches for faults that break the code. If the search finds a failure, the failure is
   * replayed live and added to the lab as a scene.
   * @throws HumanError 'no-search' if the lab has no fault search.
   * @throws HumanError if the code cannot run at all.
   * @throws the same errors as {@link run}.
   */
  async search(
    { client, mine, program = mine, revision }: CodeChoice,
    limits: SearchLimits,
    signal: AbortSignal,
    progress: (message: Text, fraction: number, count?: ProgressCount) => void,
  ): Promise<SearchResult> {
    await this.abort();
    const lab = this.#lab();
    const { search } = lab;
    if (!search) throw noSearch(lab.id);
    this.#servers.requireReady(lab);
    const lastFailure = mine ? this.#lastFailures.get(mine) : undefined;
    const isReplay = limits.extent === 'replay';
    const knownFailure = isReplay ? knownFailureOf(lab, client, program ? 'java' : 'typescript') : undefined;
    if (isReplay && !lastFailure && !knownFailure) return { found: false, seed: limits.seed, tries: 0, ms: 0 };
    // A workspace lab may be reloaded before the search starts. Capture the open lab now, so that the coverage map is
    // not attached to the reloaded definition.
    const open = isSupplement(limits.extent) ? undefined : this.#open;
    delete open?.map;
    const onStart = (map: InjectionCoverage): void => {
      if (open) open.map = map;
    };
    const onFound = (scene: Scene, info: SceneInfo, schedule: Schedule): void => {
      if (mine) this.#lastFailures.set(mine, schedule);
      this.#addScene(scene, info);
    };
    const options = { ...limits, lab, search, revision, progress, lastFailure, knownFailure, onStart, onFound };
    return this.#startInBackground(codeOf(lab, client, program, mine), signal, (code, runSignal) =>
      breakMyCode(this.#servers.runner, this.#presenter, { ...options, code, signal: runSignal }),
    );
  }

  /**
   * Aborts all other runs, and goes to a position in step mode.
   * @throws HumanError 'unknown-challenge' or 'not-steppable', or the same errors as {@link run}.
   */
  async step(choice: StepChoice, signal: AbortSignal): Promise<StepState> {
    if (!this.#steps.isActive && !this.#tasks.isIdle) await this.abort();
    const { client, mine, program = mine, found, failure } = choice;
    const lab = this.#lab();
    const challenge = (): Challenge =>
      found ? foundChallenge(lab, found) : findById('challenge', lab.challenges ?? [], choice.challenge);
    this.#servers.requireReady(lab);
    return this.#tasks.start(codeOf(lab, client, program, mine), signal, (code, runSignal) =>
      failure
        ? this.#steps.openFailure({ ...choice, lab, code }, failure, runSignal)
        : this.#steps.go({ ...choice, lab, challenge: challenge(), code }, runSignal),
    );
  }

  /**
   * Creates a scene that replays one fault case from the most recent search.
   * @param index the index of the injection point in {@link SearchResult}
   * @throws HumanError 'no-search' if the search did not test that fault case
   */
  selectFaultCase(index: number, caseName: PublishedCaseName): void {
    const lab = this.#lab();
    const schedule = this.#open?.map?.scheduleOf(index, caseName);
    if (!lab.search || !schedule) throw noSearch(lab.id);
    const info = faultCaseSceneInfo(namesOf(lab.search.processes), describeSchedule(schedule));
    this.#addScene({ ...scheduledScene(lab.search, schedule), id: info.id }, info);
  }

  /** Aborts all runs and searches, and waits until they have ended. */
  async abort(): Promise<void> {
    const closed = this.#cancel(
      new HumanError('cancelled', text('The run was stopped before it finished.', '运行在结束前被停止。')),
    );
    await Promise.allSettled([closed, this.#tasks.ended()]);
    await this.#servers.runner.stopIdleProcesses();
  }

  /** @throws HumanError 'no-such-fault' */
  async fault(fault: FaultKind, target: string, on: boolean): Promise<void> {
    await this.#presenter.fault(fault, target, on);
  }

  /** Aborts all runs, empties the servers and clears the results. */
  async reset(): Promise<void> {
    await this.abort();
    await this.#servers.reset(this.#lab());
    this.#publisher.update({ results: [], run: null });
  }

  /**
   * Returns a digest of the data in the open lab's servers.
   * @throws HumanError 'no-lab' if no lab is open.
   */
  async fingerprint(): Promise<string> {
    return this.#servers.fingerprint(this.#lab());
  }

  /**
   * Returns a server's connection URL, including its password.
   * @throws HumanError 'not-ready' if the server is not running.
   */
  url(server: string): string {
    return this.#servers.url(server);
  }

  /** Aborts all runs and stops all servers. */
  async close(): Promise<void> {
    await this.abort();
    this.#publisher.update({ phase: 'closed' });
    await this.#servers.runner.close();
    this.#publisher.flush();
  }

  /** Sends the whole view. */
  snapshot(): void {
    this.#publisher.snapshot();
  }

  #resolve({ scene, client, mine, program = mine }: RunChoice): { lab: Lab; scene: Scene; code: Code } {
    const lab = this.#lab();
    const resolved = { lab, scene: findScene(lab, scene), code: codeOf(lab, client, program, mine) };
    this.#servers.requireReady(lab);
    return resolved;
  }

  async #startInBackground<T>(code: Code, signal: AbortSignal, task: Task<T>): Promise<T> {
    if (this.#tasks.isIdle) this.#shown = false;
    this.#publisher.update({ phase: 'running', aside: true });
    try {
      return await this.#tasks.start(code, signal, task);
    } finally {
      const phase = this.#servers.runner.servers.has(this.#lab().services) ? 'ready' : 'closed';
      if (this.#tasks.isIdle) this.#publisher.update({ phase, aside: false });
    }
  }

  #cancel(reason: HumanError): Promise<void> {
    this.#tasks.cancel(reason);
    return this.#steps.close(reason);
  }

  /** Adds a scene generated by a fault search, replacing any scene with the same ID. */
  #addScene(scene: Scene, info: SceneInfo): void {
    if (!this.#open) return;
    const { generated = [], info: lab } = this.#open;
    this.#open.generated = [...generated.filter((other) => other.info.id !== info.id), { scene, info }];
    this.#publisher.update({
      lab: { ...lab, scenes: [...lab.scenes, ...this.#open.generated.map((one) => one.info)] },
    });
    this.#publisher.flush();
  }

  /** Returns the open lab, including any scene generated by a fault search. */
  #lab(): Lab {
    if (!this.#open) throw noLab();
    const { lab, generated } = this.#open;
    return generated ? { ...lab, scenes: [...lab.scenes, ...generated.map(({ scene }) => scene)] } : lab;
  }
}
