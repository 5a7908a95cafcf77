/** The heart of the lab process, and of the command line: the current lab, its services, its run, and the view of them. */

import { extensionOf, languages } from '../languages.ts';
import type { LabInfo, SceneInfo } from '../protocol/catalogue.ts';
import { HumanError } from '../protocol/errors.ts';
import type { FaultKind } from '../protocol/faults.ts';
import type { TrialName } from '../protocol/places.ts';
import type { SearchResult } from '../protocol/search.ts';
import { brokenSceneInfo, trialSceneInfo } from '../protocol/search.ts';
import type { ServiceKind } from '../protocol/servers.ts';
import { parseSettings, type Settings } from '../protocol/settings.ts';
import { type Text, text } from '../protocol/text.ts';
import type { View, ViewMessage } from '../protocol/view.ts';
import type { Progress, Runtime } from '../runtimes/runtime.ts';
import type { Service } from '../servers/service.ts';
import { connectionUrl } from '../servers/url.ts';
import { Aside, type AsidePlay } from './aside.ts';
import { emptied } from './emptied.ts';
import { Found } from './found.ts';
import type { Lab, Scene } from './lab.ts';
import { type Code, codeOf, findScene, idOf, noLab, noSearch, notReady, unknown } from './lookup.ts';
import { thisMachine } from './pace.ts';
import { namesOf } from './participants.ts';
import { type Judged, Player } from './player.ts';
import { Publisher } from './publisher.ts';
import type { ProcessNotes, RunOptions } from './run-options.ts';
import type { BreakOptions } from './search/break-code.ts';
import { PlaceMap } from './search/place-map.ts';
import { scheduledScene } from './search/scheduled-scene.ts';
import { trialsOf } from './search/trial.ts';
import { inWords } from './search/words.ts';
import { sameServers, settingsChanged } from './server-settings.ts';
import { Services } from './services.ts';
import { SideBySide } from './side-by-side.ts';
import { refuseTooOld } from './too-old.ts';

export interface LaboratoryOptions {
  readonly labs: readonly Lab[];
  readonly catalogue: readonly LabInfo[];
  chooseRuntime(settings: Settings): Promise<Runtime>;
  /** Returns what to run in place of a client's file. Without it, interpreters come from the PATH. */
  withInterpreter?(file: string, signal: AbortSignal): Promise<string>;
  serviceOf(kind: ServiceKind): Service;
  readonly processes: ProcessNotes;
  onView(message: ViewMessage): void;
  log(line: string): void;
}

/** Whose code the clients run. */
export interface Whose {
  readonly client: string;
  /** The learner's own file, an absolute path: what the client 'mine' runs. */
  readonly mine?: string | undefined;
  /** What was built of it, or of the library that is the client: that is run. */
  readonly program?: string | undefined;
}

/** What is to be run. Nothing of it is kept for the next run. */
export interface Choice extends Whose {
  readonly scene: string;
  /** The scene is played without its faults. */
  readonly faultless?: boolean | undefined;
}

export type SearchLimits = Pick<BreakOptions, 'seconds' | 'seed' | 'most' | 'extent' | 'onAborted'>;

export class Laboratory {
  readonly #options: LaboratoryOptions;
  readonly #publisher: Publisher;
  readonly #services: Services;
  readonly #player: Player;
  readonly #aside: Aside;
  #labs: readonly Lab[];
  #catalogue: readonly LabInfo[];
  #settings: Settings = parseSettings({});
  /** The settings at the last `open`, which the running servers follow. */
  #applied: Settings = this.#settings;
  #lab: Lab | undefined;
  readonly #found = new Found();
  /** What the last search in this lab has tried. */
  #map: PlaceMap | undefined;
  /** Ends what is under way. */
  #ending = new AbortController();
  readonly #underWay = new Set<Promise<unknown>>();
  /** Of the runs that go side by side, the first that did not come to what it should is in sight. */
  #shown = false;

  constructor(options: LaboratoryOptions) {
    this.#options = options;
    this.#labs = options.labs;
    this.#catalogue = options.catalogue;
    this.#publisher = new Publisher(() => this.#player.now(), options.onView);
    const { serviceOf, log } = options;
    this.#services = new Services({
      serviceOf,
      changed: (services) => this.#publisher.standing({ services: [...services] }),
      log,
    });
    const sideBySide = new SideBySide({
      machine: thisMachine,
      first: this.#services,
      more: () => new Services({ serviceOf, changed: () => {}, log }),
      another: () => options.chooseRuntime({ ...this.#applied, runtime: this.#services.runtime?.kind ?? 'auto' }),
      log,
    });
    this.#player = new Player(this.#publisher, {
      processes: options.processes,
      log,
      historyFolder: () => this.#settings.historyFolder,
    });
    this.#aside = new Aside(sideBySide, this.#player);
  }

  /**
   * Takes new settings; the next `open` replaces servers that no longer match them. Runs on such external servers end at once.
   * @throws HumanError 'bad-setting'
   */
  configure(raw: unknown): void {
    this.#settings = parseSettings(raw);
    if (this.#externalOutdated) this.#endRuns(settingsChanged());
  }

  get #externalOutdated(): boolean {
    return this.#services.runtime?.kind === 'external' && !sameServers(this.#applied, this.#settings);
  }

  /** Id of the lab that was opened last; undefined: none was. */
  get current(): string | undefined {
    return this.#lab?.id;
  }

  /** Replaces the labs that can be opened. The current one is replaced by the one of its name; a run under way keeps its own. */
  offer(labs: readonly Lab[], catalogue: readonly LabInfo[]): void {
    this.#labs = labs;
    this.#catalogue = catalogue;
    const lab = labs.find(({ id }) => id === this.#lab?.id);
    const info = catalogue.find(({ id }) => id === this.#lab?.id);
    if (!lab || !info || lab === this.#lab) return;
    this.#lab = lab;
    this.#forget();
    this.#publisher.standing({ lab: info });
  }

  /**
   * Makes a lab the current one and starts its services, those that do not run yet. A run under way is ended first.
   * @param before what was run in the lab when it was the current one before
   * @throws HumanError 'unknown-lab', 'server-too-old', or the runtime's; the signal's reason when aborted
   */
  async open(
    id: string,
    signal: AbortSignal,
    progress: (progress: Progress) => void,
    before: View['results'] = [],
  ): Promise<void> {
    const lab = this.#labs.find((known) => known.id === id);
    const info = this.#catalogue.find((known) => known.id === id);
    if (!lab || !info) throw unknown('lab', id, this.#labs.map(idOf));
    await this.abort();
    const changes = this.#lab !== lab;
    this.#lab = lab;
    if (changes) this.#forget();
    const { view } = this.#publisher;
    this.#publisher.standing({
      lab: this.#found.described(info),
      phase: 'starting',
      results: changes ? before : view.results,
    });
    try {
      if (!sameServers(this.#applied, this.#settings)) await this.#stopServers();
      this.#applied = this.#settings;
      await this.#services.prepareFor(lab.services);
      if (!this.#services.has(lab.services)) {
        const runtime = this.#services.runtime ?? (await this.#options.chooseRuntime(this.#applied));
        signal.throwIfAborted();
        await this.#services.start(runtime, lab.services, signal, progress);
      }
      refuseTooOld(info.services, this.#services);
      this.#publisher.standing({ phase: 'ready' });
    } catch (error) {
      this.#publisher.standing({ phase: 'closed' });
      throw error;
    } finally {
      // Who has asked knows of the lab by the time of the answer.
      this.#publisher.flush();
    }
  }

  /**
   * Runs a scene to its verdict. A run under way is ended first.
   * @param debug the client that waits for a debugger
   * @throws HumanError 'no-lab', 'unknown-scene', 'unknown-client', 'not-ready' when the services do not run
   */
  async run(choice: Choice, signal: AbortSignal, debug?: RunOptions['debug']): Promise<Judged> {
    await this.abort();
    const play = this.#playOf(choice);
    const names = namesOf(play.scene.processes);
    if (debug && !names.includes(debug.process)) throw unknown('client', debug.process, names);
    const ends = AbortSignal.any([signal, this.#ending.signal]);
    return this.#noted(
      this.#withCode(play.client, ends, (client) =>
        this.#player.play({ ...play, client, services: this.#services, signal: ends, debug }),
      ),
    );
  }

  /** Starts `work` at once, unless the code needs an interpreter to be chosen first. */
  async #withCode<T>(code: Code, signal: AbortSignal, work: (code: Code) => Promise<T>): Promise<T> {
    if (!this.#options.withInterpreter || !languages.includes(extensionOf(code.file))) return work(code);
    const file = await this.#options.withInterpreter(code.file, signal);
    signal.throwIfAborted();
    return work({ ...code, file });
  }

  #playOf({ scene, client, mine, program = mine, faultless }: Choice): AsidePlay {
    const lab = this.#current();
    const play = { lab, scene: findScene(lab, scene), client: codeOf(lab, client, program), faultless };
    this.#requireServers();
    return play;
  }

  /**
   * Runs a scene out of sight, beside others that are asked for at the same time: as many as the machine carries, the rest in
   * their turn. It has a history, its result is taken note of, and the first that did
   * not come to what it should is shown when it is over. A run in sight is ended first.
   * @throws HumanError as {@link run}, and 'cancelled' when it is ended; the signal's reason
   */
  async runAside(choice: Choice, signal: AbortSignal): Promise<Judged> {
    if (this.#player.busy) await this.abort();
    const play = this.#playOf(choice);
    return this.#outOfSight(signal, (ends) =>
      this.#withCode(play.client, ends, (client) =>
        this.#aside.run({ ...play, client }, ends, (evidence) => {
          if (this.#shown) return;
          this.#shown = true;
          this.#player.show(evidence);
        }),
      ),
    );
  }

  /**
   * Searches for faults that break a client's code, and plays the fewest of them back as a run: that is in sight and has a
   * history, what was tried before is not and has none. What was found stays as a scene of the lab. A run under way is ended first.
   * @throws HumanError 'no-search' when this lab has none; what `run` throws; what is wrong with code that cannot be run; the
   * signal's reason
   */
  async search(
    { client, mine, program = mine }: Whose,
    limits: SearchLimits,
    signal: AbortSignal,
    progress: (words: Text, fraction: number) => void,
  ): Promise<SearchResult> {
    await this.abort();
    const lab = this.#current();
    const workload = lab.search;
    if (!workload) throw noSearch(lab.id);
    this.#requireServers();
    const play = { lab, client: codeOf(lab, client, program) };
    const map = new PlaceMap(workload.trials && trialsOf(workload.trials, play.client.file));
    this.#map = map;
    const found = (scene: Scene, faults: readonly Text[]): void =>
      this.#keepScene(scene, brokenSceneInfo(namesOf(scene.processes), faults));
    const options = { ...limits, workload, progress, found, map, services: this.#services };
    return this.#outOfSight(signal, (ends) =>
      this.#withCode(play.client, ends, (code) =>
        this.#aside.search({ ...options, play: { lab, client: code } }, ends),
      ),
    );
  }

  /**
   * Makes what the last search has tried at a place the scene that it leaves.
   * @param place its number in {@link SearchResult}, from 0
   * @throws HumanError 'no-search' when that was not tried
   */
  take(place: number, trial: TrialName): void {
    const lab = this.#current();
    const schedule = this.#map?.scheduleOf(place, trial);
    if (!lab.search || !schedule) throw noSearch(lab.id);
    const info = trialSceneInfo(namesOf(lab.search.processes), schedule.faults.map(inWords));
    this.#keepScene(scheduledScene(lab.search, schedule), info);
  }

  /** Ends the runs or the search under way, if there are any; resolves when all is over. */
  async abort(): Promise<void> {
    const reason = new HumanError('cancelled', text('The run was stopped before its end.', '运行在结束前被停止。'));
    this.#endRuns(reason);
    await Promise.allSettled(this.#underWay);
    await this.#aside.dismiss();
  }

  #endRuns(reason: HumanError): void {
    this.#ending.abort(reason);
    this.#ending = new AbortController();
  }

  #requireServers(): void {
    if (this.#externalOutdated) throw settingsChanged();
    if (!this.#isReady()) throw notReady();
  }

  #forget(): void {
    this.#found.forget();
    this.#map = undefined;
  }

  /** Has `abort` wait for it. */
  #noted<T>(work: Promise<T>): Promise<T> {
    this.#underWay.add(work);
    const over = (): void => void this.#underWay.delete(work);
    work.then(over, over);
    return work;
  }

  /** Does what nobody watches, until it is done or ended. */
  async #outOfSight<T>(signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    if (this.#underWay.size === 0) this.#shown = false;
    this.#publisher.standing({ phase: 'running', aside: true });
    try {
      return await this.#noted(work(AbortSignal.any([signal, this.#ending.signal])));
    } finally {
      if (this.#underWay.size === 0)
        this.#publisher.standing({ phase: this.#isReady() ? 'ready' : 'closed', aside: false });
    }
  }

  /** @throws HumanError 'no-such-fault' */
  async fault(fault: FaultKind, target: string, on: boolean): Promise<void> {
    await this.#player.fault(fault, target, on);
  }

  /** Ends the run, empties the services, forgets the results. */
  async reset(): Promise<void> {
    await this.abort();
    const lab = this.#current();
    if (this.#externalOutdated) throw settingsChanged();
    const services = this.#services.pick(lab.services.map((service) => service.id));
    await Promise.all([...services.values()].map((service) => emptied(service, this.#options.log)));
    this.#publisher.standing({ results: [], run: null });
  }

  /** A digest of what the current lab's services hold: equal digests, equal state. @throws HumanError 'no-lab' */
  async fingerprint(): Promise<string> {
    const services = this.#services.pick(this.#current().services.map((service) => service.id));
    const digests = [...services].map(
      async ([id, { node, service }]) => `${id} ${await service.fingerprint(node.endpoint)}`,
    );
    return (await Promise.all(digests)).join('\n');
  }

  /** The connection URL of a running service, including its password. @throws HumanError 'not-ready' */
  url(service: string): string {
    const node = this.#services.pick([service]).get(service)?.node;
    if (!node || !this.#services.has([node])) throw notReady();
    return connectionUrl(node.kind, node.endpoint);
  }

  /** Ends the run and stops all services. */
  async close(): Promise<void> {
    await this.abort();
    this.#publisher.standing({ phase: 'closed' });
    await this.#stopServers();
    this.#publisher.flush();
  }

  async #stopServers(): Promise<void> {
    await Promise.all([this.#aside.close(), this.#services.close()]);
  }

  /** Sends the whole view. */
  snapshot(): void {
    this.#publisher.snapshot();
  }

  /** Whether all services of the current lab run. */
  #isReady(): boolean {
    return this.#services.has(this.#current().services);
  }

  /** Adds a scene to the current lab, in the place of the one that a search had found before. */
  #keepScene(scene: Scene, info: SceneInfo): void {
    this.#found.take(scene, info);
    const lab = this.#catalogue.find(({ id }) => id === this.#lab?.id);
    if (lab) this.#publisher.standing({ lab: this.#found.described(lab) });
    this.#publisher.flush();
  }

  /** Latest result of each scene with each client. */
  get results(): Publisher['view']['results'] {
    return this.#publisher.view.results;
  }

  /** The current lab, with the scene that a search has found. */
  #current(): Lab {
    if (!this.#lab) throw noLab();
    return this.#found.within(this.#lab);
  }
}
