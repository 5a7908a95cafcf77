/** What the person can do with labs: each command, button and message of the panel ends in one of these. */

import * as vscode from 'vscode';
import { extensionOf, isModule } from '../languages.ts';
import { type LabInfo, mine, type SceneInfo } from '../protocol/catalogue.ts';
import { HumanError } from '../protocol/errors.ts';
import type { Lesson } from '../protocol/inspector/lessons.ts';
import { libraryIn } from '../protocol/libraries.ts';
import { text } from '../protocol/text.ts';
import { findLab } from './catalogue.ts';
import type { Judged } from './checks.ts';
import type { Code } from './code.ts';
import { type Exercises, saved } from './exercise.ts';
import type { FaultMap } from './fault-map.ts';
import { commands, contexts } from './ids.ts';
import type { AskOptions, LabProcess } from './lab-process.ts';
import { say } from './messages.ts';
import type { Opening } from './opening.ts';
import type { Panel } from './panel.ts';
import { pickClient, pickLab, pickScene } from './pick.ts';
import { withProgress } from './progress.ts';
import { editorPython } from './selected-python.ts';
import type { Choice, Session } from './session.ts';

export interface Parts {
  readonly catalogue: () => Promise<readonly LabInfo[]>;
  readonly session: Session;
  readonly process: LabProcess;
  readonly opening: Opening;
  readonly panel: Panel;
  readonly code: Code;
  readonly exercises: Exercises;
  readonly faultMap: FaultMap;
  readonly log: vscode.LogOutputChannel;
  /** The package's dist folder. */
  readonly dist: string;
  /** Remembers the lab over a reload of the window. */
  readonly memory: vscode.Memento;
}

export interface Target {
  readonly lab?: string;
  readonly scene?: string;
  readonly client?: string;
}

/** How a scene is run when it is not just to be watched. */
export interface Manner {
  /** Asks which scene, where none is named. */
  readonly ask?: boolean;
  /** Ends the run. */
  readonly signal?: AbortSignal;
  /** The panel stays as it is, and the verdict is not told: whoever asked shows it. */
  readonly quiet?: boolean;
  /** It goes beside others, and is not watched. */
  readonly aside?: boolean;
  /** The client that waits for a debugger. */
  readonly debug?: { readonly process: string; readonly onReady: NonNullable<AskOptions['debugger']> };
}

const lastLab = 'lab';
/** How long a scene waits for the panel to be drawn, ms. */
const drawing = 5_000;

export class Actions {
  readonly #parts: Parts;
  /** The latest run's history, an absolute path. */
  #history: string | undefined;
  /** That of the run which is replayed. */
  #replayed: string | undefined;
  #saving = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Shows a lab's code and the panel beside it, and starts its services; asks which where none is named. */
  async start(id?: string): Promise<void> {
    const labs = await this.#parts.catalogue();
    const lab = id === undefined ? await this.#pick(labs) : findLab(labs, id);
    if (!lab) return;
    await this.#remember(lab);
    await this.#show(lab);
    await this.#open(lab);
  }

  /** Starts a lab at the scene that explains an Inspector warning. */
  async openLesson({ lab, scene, heading }: Lesson): Promise<void> {
    await this.start(lab);
    const current = this.#parts.session.standing.lab;
    // The user may have chosen another lab while the servers started.
    if (current?.id !== lab) return;
    this.#choose({ scene });
    if (heading) await this.#parts.code.showGuide(current, heading);
  }

  /** Starts a lab's services; where they may be containers, once the panel is there: see {@link Panel.loaded}. */
  async #open(lab: LabInfo): Promise<void> {
    const { opening, panel } = this.#parts;
    if (opening.mayTakeContainers) await panel.loaded();
    await opening.open(lab);
  }

  /** Runs a scene to its verdict. Opens the lab first where it is not. Resolves with nothing when the person turns away. */
  async run(target: Target = {}, manner: Manner = {}): Promise<Judged | undefined> {
    const { session, process, panel } = this.#parts;
    const { ask, quiet, aside, signal, debug } = manner;
    const lab = await this.lab(target.lab);
    if (!lab) return undefined;
    const chosen = session.chosenIn(lab);
    const scene = target.scene ?? (ask ? await pickScene(lab, session.resultsOf(lab.id), chosen.scene) : chosen.scene);
    if (scene === undefined) return undefined;
    const client = target.client ?? chosen.client;
    const own = await this.#codeOf(lab, client);
    await this.leaveReplay();
    await this.#remember(lab);
    if (!quiet && (!panel.visible || session.standing.lab?.id !== lab.id)) await this.#show(lab, client);
    await this.#open(lab);
    // A scene takes seconds: one that begins before the panel is drawn is half missed.
    if (!aside) await panel.drawn(drawing);
    this.#choose(aside ? own : { scene, client, ...own });
    const request = { method: 'run', scene, client, ...own, ...(aside ? { aside } : {}) } as const;
    const result = await process.ask(debug ? { ...request, debug: debug.process } : request, {
      ...(signal ? { signal } : {}),
      ...(debug ? { debugger: debug.onReady } : {}),
    });
    const judged = (await import('./checks.ts')).readJudged(result);
    await this.noteHistory(judged.file);
    if (!panel.visible && !quiet) this.#tellVerdict();
    return judged;
  }

  /** Takes note of a run's history, an absolute path: it is the one to open. */
  async noteHistory(file: string): Promise<void> {
    this.#history = file;
    await vscode.commands.executeCommand('setContext', contexts.hasHistory, true);
  }

  /** Whether a file is being saved because a run begins; that is no reason for another run. */
  get saving(): boolean {
    return this.#saving;
  }

  /** The lab and the scene that are meant: the named ones, else the chosen ones. Nothing when the person turns away. */
  async meant(target: Target): Promise<{ lab: LabInfo; scene: SceneInfo } | undefined> {
    const lab = await this.lab(target.lab);
    const id = lab && (target.scene ?? this.#parts.session.chosenIn(lab).scene);
    const scene = lab?.scenes.find((candidate) => candidate.id === id);
    return lab && scene && { lab, scene };
  }

  async abort(): Promise<void> {
    if (!this.#parts.session.live) return;
    await this.#parts.process.ask({ method: 'abort' });
  }

  /** Chooses what Run runs; the code that is chosen comes into sight. */
  async choose(choice: Omit<Choice, 'mine'>): Promise<void> {
    const { session, exercises, panel } = this.#parts;
    const current = session.standing.lab;
    const own = current && choice.client === mine ? { mine: (await exercises.ensure(current)).fsPath } : {};
    this.#choose({ ...choice, ...own });
    const { lab } = session.standing;
    if (lab && choice.client) await this.#showCode(lab, choice.client);
    if (choice.client === mine) panel.show();
  }

  async chooseClient(): Promise<void> {
    const { lab, client } = this.#current();
    const chosen = await pickClient(lab, client);
    if (chosen) await this.choose({ client: chosen });
  }

  async nextScene(): Promise<void> {
    const { lab, scene } = this.#current();
    const next = lab.scenes[lab.scenes.findIndex(({ id }) => id === scene) + 1];
    if (next) await this.choose({ scene: next.id });
    else void vscode.window.showInformationMessage(vscode.l10n.t('This was the last scene of {0}.', say(lab.title)));
    this.#parts.panel.show();
  }

  async reset(): Promise<void> {
    const { session, opening } = this.#parts;
    if (!session.live) return;
    if (session.open && opening.outdated) await this.#open(this.#current().lab);
    await withProgress(vscode.l10n.t('Resetting the lab'), vscode.ProgressLocation.Window, (options) =>
      this.#parts.process.ask({ method: 'reset' }, options),
    );
  }

  async stopServices(): Promise<void> {
    if (!this.#parts.process.running) return;
    await withProgress(vscode.l10n.t('Stopping the services'), vscode.ProgressLocation.Window, (options) =>
      this.#parts.process.ask({ method: 'close' }, options),
    );
  }

  async openPanel(): Promise<void> {
    await this.#chooseLast();
    this.#parts.panel.show();
  }

  /** Shows the run of a history file in the panel. */
  async replayHistory(): Promise<void> {
    const { panel, code } = this.#parts;
    const { chooseHistory, viewOf } = await import('./replay.ts');
    const file = await chooseHistory();
    if (!file) return;
    const shared = await (await import('../sharing/read.ts')).readShared(file);
    const labs = await this.#parts.catalogue();
    // A lab of another's workspace is known by the page alone.
    const view = await viewOf(file, shared && !labs.some(({ id }) => id === shared.lab.id) ? [shared.lab] : labs);
    if (shared) code.lend(shared.files);
    if (view.lab) await code.showClient(view.lab, view.client);
    this.#replayed = file;
    panel.replay(view);
    panel.show();
  }

  /** Writes the run that the panel shows to a page for others. */
  async shareRun(): Promise<void> {
    const { panel, session } = this.#parts;
    const { scene, client, results } = session.standing;
    const chosen = results.find((result) => result.scene === scene && result.client === client);
    const file = panel.replayed ? this.#replayed : (chosen?.file ?? this.#history);
    if (!file) throw noHistory();
    await (await import('./share.ts')).shareRun(file, this.#parts);
  }

  async openGuide(id?: string): Promise<void> {
    const lab = await this.lab(id);
    if (lab) await this.#parts.code.showGuide(lab);
  }

  /** Shows the latest run's history as it is in its file. */
  async openHistory(): Promise<void> {
    if (!this.#history) throw noHistory();
    await vscode.window.showTextDocument(vscode.Uri.file(this.#history), { viewColumn: vscode.ViewColumn.One });
  }

  /** Gives the panel all that it shows. */
  async refreshPanel(): Promise<void> {
    const { session, process, panel } = this.#parts;
    await this.#chooseLast();
    if (process.running) await process.ask({ method: 'snapshot' });
    else panel.update(session.snapshot());
  }

  /** Brings the lab back where a replay was in sight; returns what was replayed. */
  async leaveReplay(): Promise<Target> {
    const { panel } = this.#parts;
    const { replayed } = panel;
    if (!replayed) return {};
    panel.endReplay();
    await this.refreshPanel();
    const { lab, scene, client } = replayed;
    return { scene, client, ...(lab ? { lab: lab.id } : {}) };
  }

  /** With no lab to show, the one of the last time is chosen, or the first. */
  async #chooseLast(): Promise<void> {
    const { session, memory } = this.#parts;
    const labs = session.standing.lab ? [] : await this.#parts.catalogue();
    const lab = labs.find(({ id }) => id === memory.get(lastLab)) ?? labs[0];
    // Asked again: a lab can have been opened in the meantime.
    if (lab && !session.standing.lab) session.choose({ lab });
  }

  /** Makes a lab the current one, without starting its services where none run. */
  async takeUp(lab: LabInfo): Promise<void> {
    const { session, opening } = this.#parts;
    if (session.standing.lab?.id === lab.id) return;
    if (session.live) await opening.open(lab);
    else session.choose({ lab });
  }

  /** The lab that is meant: the named one, the current one, or the one that the person picks. */
  async lab(id: string | undefined): Promise<LabInfo | undefined> {
    const labs = await this.#parts.catalogue();
    if (id !== undefined) return findLab(labs, id);
    return this.#parts.session.standing.lab ?? (await this.#pick(labs));
  }

  #pick(labs: readonly LabInfo[]): Promise<LabInfo | undefined> {
    return pickLab(labs, (lab) => this.#parts.session.resultsOf(lab));
  }

  #current(): { lab: LabInfo; scene: string; client: string } {
    const { lab, scene, client } = this.#parts.session.standing;
    if (!lab) throw noLab();
    return { lab, scene, client };
  }

  #choose(choice: Choice): void {
    const { session, panel } = this.#parts;
    session.choose(choice);
    if (session.live) panel.choose(session.chosen);
    else panel.update(session.snapshot());
  }

  /** What is run where it is no file of the lab's. */
  async #codeOf(lab: LabInfo, client: string): Promise<{ mine?: string; program?: string }> {
    if (client === mine) return this.own(lab);
    const library = libraryIn(lab.id, client);
    if (!library) return {};
    await this.#parts.opening.configure();
    const program = await withProgress(
      vscode.l10n.t('Preparing the library'),
      vscode.ProgressLocation.Notification,
      async (options) => {
        const python = library.manifest === 'requirements.txt' ? await editorPython() : undefined;
        return this.#parts.process.ask({ method: 'build', library: client, python }, options);
      },
    );
    return { program: String(program) };
  }

  /** The learner's file, as it is in the editor, and what was compiled of it. @throws HumanError 'untrusted-workspace', 'no-folder'… */
  async own(lab: LabInfo): Promise<{ mine: string; program?: string }> {
    const file = await this.#parts.exercises.ensure(lab);
    this.#saving = true;
    await saved(file).finally(() => {
      this.#saving = false;
    });
    const own = { mine: file.fsPath };
    if (isModule(own.mine)) return own;
    await this.#parts.opening.configure();
    const program = await withProgress(
      vscode.l10n.t('Preparing your code'),
      vscode.ProgressLocation.Notification,
      async (options) => {
        const python = extensionOf(own.mine) === '.py' ? await editorPython(file) : undefined;
        return this.#parts.process.ask({ method: 'compile', ...own, python }, options);
      },
    );
    return { ...own, program: String(program) };
  }

  /** Brings the lab's code and the panel beside it into sight. */
  async #show(lab: LabInfo, client = this.#parts.session.chosenIn(lab).client): Promise<void> {
    const { session, panel } = this.#parts;
    await this.leaveReplay();
    if (!session.open && session.standing.lab?.id !== lab.id) session.choose({ lab });
    await this.#showCode(lab, client);
    panel.show();
  }

  /** Code that clients run, in the first column; the focus stays where it is. */
  async #showCode(lab: LabInfo, client: string): Promise<void> {
    const { code, exercises } = this.#parts;
    if (client === mine) await code.showFile(await exercises.ensure(lab));
    else await code.showClient(lab, client);
  }

  async #remember(lab: LabInfo): Promise<void> {
    await this.#parts.memory.update(lastLab, lab.id);
  }

  #tellVerdict(): void {
    const { verdict } = this.#parts.session;
    if (!verdict) return;
    const open = vscode.l10n.t('Open Panel');
    void vscode.window.showInformationMessage(say(verdict.sentence), open).then((chosen) => {
      if (chosen) void vscode.commands.executeCommand(commands.openPanel);
    });
  }
}

function noHistory(): HumanError {
  const cause = text('There is no history yet.', '还没有历史文件。');
  return new HumanError('no-history', cause, text('Run a scene first.', '请先运行一个场景。'));
}

function noLab(): HumanError {
  const cause = text('No lab is open.', '尚未打开任何实验。');
  return new HumanError('no-lab', cause, text('Start one first.', '请先开始一个实验。'));
}
