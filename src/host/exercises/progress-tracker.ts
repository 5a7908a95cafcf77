/** Updates the learner's progress from verdicts, stores it in the workspace and shows it in the panel. */
import type * as vscode from 'vscode';
import type { LabProgress } from '../../course/exercises/progress.ts';
import type { ProgressFile } from '../../course/exercises/progress-file.ts';
import { type LabInfo, mine } from '../../protocol/catalogue.ts';
import type { Verdict } from '../../protocol/history.ts';
import { isUntested } from '../../protocol/scene-evidence.ts';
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
  /** In-memory progress by lab, used when there is no folder to store it in. */
  readonly #inMemory = new Map<string, LabProgress>();
  #lastVerdict: Verdict | undefined;
  #shown: string | undefined;

  constructor(exercises: ExerciseFiles, session: WindowSession, panel: LabPanel, log: vscode.LogOutputChannel) {
    this.#exercises = exercises;
    this.#session = session;
    this.#panel = panel;
    this.#log = log;
  }

  /** Starts recording passed scenes, and sends the progress to the panel whenever the current lab changes. */
  follow(): vscode.Disposable {
    return { dispose: this.#session.onChange(() => void showingErrors(this.#log, () => this.#sync())) };
  }

  /** Sends the current lab's progress to the panel. */
  async refresh(): Promise<void> {
    const { lab } = this.#session.state;
    if (lab) await this.change(lab, (before) => before);
  }

  /**
   * Updates and displays a lab's progress.
   * @throws HumanError 'no-progress' or 'outside-workspace' if the progress file cannot be accessed.
   */
  async change(lab: LabInfo, by: Change): Promise<void> {
    const file = await this.#file(lab);
    const { untouched } = await import('../../course/exercises/progress.ts');
    const after = file ? await file.change(lab.id, by) : by(this.#inMemory.get(lab.id) ?? untouched);
    if (!file) this.#inMemory.set(lab.id, after);
    this.#show(lab, after);
  }

  /**
   * Clears a lab's progress.
   * @throws HumanError in the same cases as {@link change}.
   */
  async forget(lab: LabInfo): Promise<void> {
    await (await this.#file(lab))?.forget(lab.id);
    this.#inMemory.delete(lab.id);
    await this.refresh();
  }

  async #sync(): Promise<void> {
    const { state, header, verdict } = this.#session;
    const { lab } = state;
    if (lab && verdict && verdict !== this.#lastVerdict) {
      this.#lastVerdict = verdict;
      if (header?.client === mine && header.lab === lab.id && verdict.outcome === 'holds' && verdict.expected) {
        const [{ withPass, withUntested }, { searchSceneId }] = await Promise.all([
          import('../../course/exercises/progress.ts'),
          import('../../protocol/search-result.ts'),
        ]);
        // Search replays and runs without faults do not count toward progress.
        if (header.scene !== searchSceneId && !header.faultless)
          await this.change(lab, (before) =>
            isUntested(verdict) ? withUntested(before, header.scene) : withPass(before, header.scene, new Date()),
          );
      }
    }
    if (lab && lab.id !== this.#shown) {
      this.#shown = lab.id;
      await this.refresh();
    }
  }

  /** Returns the progress file, or undefined if no trusted folder is open. In that case, progress is kept in memory. */
  async #file(lab: LabInfo): Promise<ProgressFile | undefined> {
    const workspace = await this.#exercises.workspace(lab).catch(() => undefined);
    if (workspace === undefined) return undefined;
    const { ProgressFile } = await import('../../course/exercises/progress-file.ts');
    const file = this.#files.get(workspace) ?? new ProgressFile(workspace, (damaged) => showError(damaged, this.#log));
    this.#files.set(workspace, file);
    return file;
  }

  #show(lab: LabInfo, { scenes, untested, places, hints, solutionSeen }: LabProgress): void {
    if (this.#session.state.lab?.id !== lab.id) return;
    const marks = Object.entries(scenes).map(([id, how]) => [id, /^\d/.test(how) ? 'passed' : 'marked'] as const);
    const done = { scenes: Object.fromEntries(marks), places: places !== undefined, hints, solutionSeen };
    this.#panel.send({ type: 'exercise', lab: lab.id, ...done, ...(untested ? { untested } : {}) });
  }
}
