/** Stores the learner's progress in the workspace, and publishes the part that applies to the current code. */
import * as vscode from 'vscode';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { ExerciseCheck, ExerciseProgress } from '../../common/protocol/panel-messages.ts';
import { cancelledError } from '../../common/text/errors.ts';
import { exerciseFile, labOfPath } from '../../common/workspace/exercise-paths.ts';
import type { LabProgress } from '../../course/exercises/progress.ts';
import type { ProgressFile } from '../../course/exercises/progress-file.ts';
import type { WindowSession } from '../labs/window-session.ts';
import type { LabPanel } from '../panel/lab-panel.ts';
import { localFolders } from '../settings/current-settings.ts';
import { showError, showingErrors } from '../ui/notifications.ts';
import type { ExerciseFiles } from './exercise-files.ts';
import { onSourceChange, unsavedText } from './source-changes.ts';

type Change = (before: LabProgress) => LabProgress;
type Lab = Pick<LabInfo, 'id'>;

/** How long edits are collected before the revision is computed again. */
const editDelayMs = 100;

export class ProgressTracker {
  readonly #exercises: ExerciseFiles;
  readonly #session: WindowSession;
  readonly #panel: LabPanel;
  readonly #log: vscode.LogOutputChannel;
  readonly #files = new Map<string, ProgressFile>();
  /** Each lab's progress as last read or changed. This is the only copy if there is no folder to store it in. */
  readonly #loaded = new Map<string, LabProgress>();
  /** The paths of each lab's exercise and its imports. */
  readonly #sources = new Map<string, ReadonlySet<string>>();
  readonly #timers = new Map<string, NodeJS.Timeout>();
  readonly #enqueue = serialQueue();
  readonly #checks = new Map<string, ExerciseCheck>();
  readonly #enqueueCheck = serialQueue();
  #checking: AbortController | undefined;
  #shown: string | undefined;

  constructor(exercises: ExerciseFiles, session: WindowSession, panel: LabPanel, log: vscode.LogOutputChannel) {
    this.#exercises = exercises;
    this.#session = session;
    this.#panel = panel;
    this.#log = log;
  }

  /** Publishes the progress whenever the current lab or the learner's code changes. */
  follow(): vscode.Disposable {
    return vscode.Disposable.from(
      { dispose: this.#session.onChange(() => void showingErrors(this.#log, () => this.#sync())) },
      onSourceChange((path) => this.#sourceChanged(path)),
      { dispose: () => this.#timers.forEach(clearTimeout) },
    );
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
  async change(lab: Lab, by: Change): Promise<void> {
    const file = await this.#file(lab);
    const { untouched } = await import('../../course/exercises/progress.ts');
    const known = this.#loaded.get(lab.id) ?? untouched;
    try {
      this.#loaded.set(lab.id, file ? await file.change(lab.id, by) : by(known));
    } finally {
      // Results must become stale even if the progress file is unusable.
      await this.#publish(lab.id);
    }
  }

  /**
   * Clears a lab's progress.
   * @throws HumanError in the same cases as {@link change}.
   */
  async forget(lab: LabInfo): Promise<void> {
    if (this.#shown === lab.id) await this.cancelCheck();
    this.#checks.delete(lab.id);
    await (await this.#file(lab))?.forget(lab.id);
    this.#loaded.delete(lab.id);
    await this.#publish(lab.id);
  }

  /** Runs a check of the current lab, after canceling the check in progress. Switching labs aborts the signal. */
  startCheck(work: (signal: AbortSignal) => Promise<void>): Promise<void> {
    this.#checking?.abort(cancelledError());
    this.#checking = new AbortController();
    const { signal } = this.#checking;
    return this.#enqueueCheck(() => work(signal));
  }

  /** Cancels the check in progress, and waits until it has ended. */
  cancelCheck(): Promise<void> {
    return this.startCheck(async () => {});
  }

  /** Publishes the state of a lab's check, without reading the code again. */
  showCheck({ id }: Lab, check: ExerciseCheck): void {
    this.#checks.set(id, check);
    const progress = this.#session.progressOf(id);
    if (progress) this.#show(progress);
  }

  async #sync(): Promise<void> {
    const { lab } = this.#session.state;
    if (lab && lab.id !== this.#shown) {
      this.#shown = lab.id;
      void this.cancelCheck();
      await this.refresh();
    }
  }

  /** Returns the progress file, or undefined if no trusted folder is open. In that case, progress is kept in memory. */
  async #file(lab: Lab): Promise<ProgressFile | undefined> {
    const workspace = await this.#exercises.workspace(lab).catch(() => undefined);
    if (workspace === undefined) return undefined;
    const { ProgressFile } = await import('../../course/exercises/progress-file.ts');
    const file = this.#files.get(workspace) ?? new ProgressFile(workspace, (damaged) => showError(damaged, this.#log));
    this.#files.set(workspace, file);
    return file;
  }

  #sourceChanged(path: string): void {
    // A new file can join an exercise project or take the place of the exercise.
    const owners = localFolders().map((folder) => labOfPath(folder, path));
    for (const [lab, sources] of this.#sources) {
      if (this.#timers.has(lab) || !(sources.has(path) || owners.includes(lab))) continue;
      const publish = (): void => {
        this.#timers.delete(lab);
        void showingErrors(this.#log, () => this.#publish(lab));
      };
      this.#timers.set(lab, setTimeout(publish, editDelayMs));
    }
  }

  #publish(lab: string): Promise<void> {
    return this.#enqueue(async () => {
      const [{ untouched }, { readRevision }, { progressAt }, workspace] = await Promise.all([
        import('../../course/exercises/progress.ts'),
        import('../../course/exercises/revision.ts'),
        import('../../course/exercises/revision-results.ts'),
        this.#exercises.workspace({ id: lab }).catch(() => undefined),
      ]);
      const revision = workspace ? await readRevision(exerciseFile(workspace, lab), unsavedText) : undefined;
      this.#sources.set(lab, revision?.files ?? new Set());
      this.#show({ lab, ...progressAt(this.#loaded.get(lab) ?? untouched, revision?.id) });
    });
  }

  #show(saved: ExerciseProgress): void {
    const check = this.#checks.get(saved.lab);
    const progress = { ...saved, check: check?.ended && check.revision !== saved.revision ? undefined : check };
    this.#session.setProgress(progress);
    if (this.#session.state.lab?.id === saved.lab) this.#panel.send({ type: 'exercise', ...progress });
  }
}
