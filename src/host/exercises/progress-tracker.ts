/** How far the learner has come: kept in the workspace, shown in the panel, and fed by the verdicts on the learner's code. */
import type * as vscode from 'vscode';
import type { LabProgress } from '../../course/exercises/progress.ts';
import type { ProgressFile } from '../../course/exercises/progress-file.ts';
import { type LabInfo, mine } from '../../protocol/catalogue.ts';
import type { Verdict } from '../../protocol/history.ts';
import type { WindowSession } from '../labs/window-session.ts';
import type { LabPanel } from '../panel/lab-panel.ts';
import { showError, showingErrors } from '../ui/notifications.ts';
import type { ExerciseFiles } from './exercise-files.ts';

type Change = (before: LabProgress) => LabProgress;

export class ProgressTracker {
  readonly #exercises: ExerciseFiles;
  readonly #session: WindowSession;
  readonly #panel: LabPanel;
  readonly #log: vscode.LogOutputChannel;
  readonly #files = new Map<string, ProgressFile>();
  /** By lab, where there is no folder to keep it in. */
  readonly #unkept = new Map<string, LabProgress>();
  #noted: Verdict | undefined;
  #shown: string | undefined;

  constructor(exercises: ExerciseFiles, session: WindowSession, panel: LabPanel, log: vscode.LogOutputChannel) {
    this.#exercises = exercises;
    this.#session = session;
    this.#panel = panel;
    this.#log = log;
  }

  /** Notes what passes from now on, and gives the panel the progress of each lab that comes into sight. */
  follow(): vscode.Disposable {
    return { dispose: this.#session.onChange(() => void showingErrors(this.#log, () => this.#look())) };
  }

  /** Gives the panel the progress of the lab that it shows. */
  async refresh(): Promise<void> {
    const { lab } = this.#session.state;
    if (lab) await this.change(lab, (before) => before);
  }

  /**
   * Changes what was done in a lab, and shows it.
   * @throws HumanError 'no-progress', 'outside-workspace'
   */
  async change(lab: LabInfo, by: Change): Promise<void> {
    const file = await this.#file(lab);
    const { untouched } = await import('../../course/exercises/progress.ts');
    const after = file ? await file.change(lab.id, by) : by(this.#unkept.get(lab.id) ?? untouched);
    if (!file) this.#unkept.set(lab.id, after);
    this.#show(lab, after);
  }

  /** Forgets what was done in a lab. @throws HumanError as {@link change} */
  async forget(lab: LabInfo): Promise<void> {
    await (await this.#file(lab))?.forget(lab.id);
    this.#unkept.delete(lab.id);
    await this.refresh();
  }

  async #look(): Promise<void> {
    const { state, header, verdict } = this.#session;
    const { lab } = state;
    if (lab && verdict && verdict !== this.#noted) {
      this.#noted = verdict;
      if (header?.client === mine && header.lab === lab.id && verdict.outcome === 'holds' && verdict.expected) {
        const [{ withPass }, { searchSceneId: brokenScene }] = await Promise.all([
          import('../../course/exercises/progress.ts'),
          import('../../protocol/search-result.ts'),
        ]);
        // What a search has found is no scene of the lab's own.
        if (header.scene !== brokenScene)
          await this.change(lab, (before) => withPass(before, header.scene, new Date()));
      }
    }
    if (lab && lab.id !== this.#shown) {
      this.#shown = lab.id;
      await this.refresh();
    }
  }

  /** Nothing where there is no folder that can be written to: what was done is then known to this window alone. */
  async #file(lab: LabInfo): Promise<ProgressFile | undefined> {
    const workspace = await this.#exercises.workspace(lab).catch(() => undefined);
    if (workspace === undefined) return undefined;
    const { ProgressFile } = await import('../../course/exercises/progress-file.ts');
    const file = this.#files.get(workspace) ?? new ProgressFile(workspace, (damaged) => showError(damaged, this.#log));
    this.#files.set(workspace, file);
    return file;
  }

  #show(lab: LabInfo, { scenes, places, hints, solutionSeen }: LabProgress): void {
    if (this.#session.state.lab?.id !== lab.id) return;
    const marks = Object.entries(scenes).map(([id, how]) => [id, /^\d/.test(how) ? 'passed' : 'marked'] as const);
    const done = { scenes: Object.fromEntries(marks), places: places !== undefined, hints, solutionSeen };
    this.#panel.send({ type: 'exercise', lab: lab.id, ...done });
  }
}
