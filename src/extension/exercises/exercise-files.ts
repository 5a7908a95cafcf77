/** Locates, creates and resets the learner's exercise files in the workspace. */
import { existsSync } from 'node:fs';
import { sep } from 'node:path';
import * as vscode from 'vscode';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { ExerciseLanguage } from '../../common/protocol/exercise-languages.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { exerciseFile, labOfPath } from '../../common/workspace/exercise-paths.ts';
import { projectOf } from '../../common/workspace/exercise-projects.ts';
import type { EnsuredExercise, ExerciseSources } from '../../course/exercises/create-exercise.ts';
import { saveIfDirty } from '../editor/save-documents.ts';
import { localFolders } from '../settings/current-settings.ts';
import { requireTrust } from '../settings/workspace-trust.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { languageForNewExercise } from './language-choice.ts';
import { migrateFolders } from './workspace-migration.ts';

export class ExerciseFiles {
  /** Whether a file is being saved for a run. That save must not trigger another run. */
  saving = false;
  readonly #dist: string;
  /** The panel, a code lens and the tests may request the same file at once. */
  readonly #enqueue = serialQueue();
  /** The requests in progress, by lab ID. Concurrent requests share one prompt. */
  readonly #pending = new Map<string, Promise<vscode.Uri>>();
  readonly #selected = new vscode.EventEmitter<EnsuredExercise>();
  /** Fires when an exercise is created or switched to another language. */
  readonly onDidSelect: vscode.Event<EnsuredExercise> = this.#selected.event;

  /** @param dist the package's dist folder */
  constructor(dist: string) {
    this.#dist = dist;
  }

  /**
   * Creates a lab's exercise in the workspace if it is missing, prompting for its language if necessary. An existing
   * file is never changed.
   * @param language the language to switch to
   * @returns the learner's file
   * @throws HumanError 'no-folder', 'untrusted-workspace', 'outside-workspace', 'not-a-file' or 'not-writable' if the
   * file cannot be created or used, or 'cancelled' if the user dismisses the prompt.
   */
  async ensure(lab: LabInfo, language?: ExerciseLanguage): Promise<vscode.Uri> {
    const { ensureExercise } = await import('../../course/exercises/create-exercise.ts');
    const workspace = await this.workspace(lab);
    const ensured = async (): Promise<vscode.Uri> => {
      const isNew = !existsSync(exerciseFile(workspace, lab.id));
      const chosen = language ?? (isNew ? await languageForNewExercise(lab, workspace) : undefined);
      const exercise = await this.#enqueue(() => ensureExercise(workspace, lab, this.#given(), chosen));
      if (chosen) this.#selected.fire(exercise);
      return vscode.Uri.file(exercise.file);
    };
    if (language) return ensured();
    const pending = this.#pending.get(lab.id) ?? ensured().finally(() => this.#pending.delete(lab.id));
    this.#pending.set(lab.id, pending);
    return pending;
  }

  /**
   * Returns the lab whose current exercise is this file. The file may be in any workspace folder.
   * @param wholeProject whether the other files of an exercise project count too
   */
  labOf(uri: vscode.Uri, labs: readonly LabInfo[], wholeProject = false): LabInfo | undefined {
    const folder = uri.scheme === 'file' && vscode.workspace.getWorkspaceFolder(uri)?.uri.fsPath;
    const id = folder && labOfPath(folder, uri.fsPath);
    const lab = labs.find((each) => each.id === id);
    if (!folder || !lab) return undefined;
    const file = exerciseFile(folder, lab.id);
    const project = wholeProject ? projectOf(file) : undefined;
    return file === uri.fsPath || (project && uri.fsPath.startsWith(project.folder + sep)) ? lab : undefined;
  }

  /**
   * Restores the starter code, keeping a backup of the learner's file in the exercise folder.
   * @returns the path of the backup
   * @throws HumanError in the same cases as {@link ensure}.
   */
  async reset(lab: LabInfo): Promise<string> {
    const { restoreStarter } = await import('../../course/exercises/create-exercise.ts');
    const workspace = await this.workspace(lab);
    return this.#enqueue(() => restoreStarter(workspace, lab, this.#given()));
  }

  /**
   * Returns the first workspace folder that contains the lab's exercise, or the first folder if none does.
   * @throws HumanError 'no-folder' or 'untrusted-workspace' if no trusted folder is open, or the errors of
   * {@link migrateFolders}.
   */
  async workspace(lab: Pick<LabInfo, 'id'>): Promise<string> {
    const folders = localFolders();
    const [first] = folders;
    if (!first) throw noFolder();
    requireTrust();
    await migrateFolders();
    return folders.find((folder) => existsSync(exerciseFile(folder, lab.id))) ?? first;
  }

  async saveForRun(paths: Iterable<string>): Promise<void> {
    this.saving = true;
    await Promise.all(Array.from(paths, (path) => saveIfDirty(vscode.Uri.file(path)))).finally(() => {
      this.saving = false;
    });
  }

  #given(): ExerciseSources {
    return { labs: `${this.#dist}/labs`, types: `${this.#dist}/types`, language: displayLanguage() };
  }
}

function noFolder(): HumanError {
  return new HumanError(
    'no-folder',
    text('No folder is open, so the exercise file cannot be created.', '尚未打开文件夹，无法创建练习文件。'),
    text('Open a folder and try again.', '请先打开一个文件夹，然后重试。'),
  );
}
