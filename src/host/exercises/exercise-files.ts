/** The learner's own files: where they lie in this window's workspace, and that they are there. */
import { existsSync } from 'node:fs';
import { parse } from 'node:path';
import * as vscode from 'vscode';
import type { ExerciseSources } from '../../course/exercises/create-exercise.ts';
import { exerciseFile } from '../../platform/files/exercise-paths.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
import type { LabInfo } from '../../protocol/catalogue.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import { localFolders } from '../settings/current-settings.ts';
import { displayLanguage } from '../ui/display-language.ts';

export class ExerciseFiles {
  /** Whether a file is being saved for a run. That save must not trigger another run. */
  saving = false;
  readonly #dist: string;
  /** The panel, a code lens and the tests may request the same file at once. */
  readonly #enqueue = serialQueue();

  /** @param dist the package's dist folder */
  constructor(dist: string) {
    this.#dist = dist;
  }

  /**
   * Makes sure that a lab's exercise is in the workspace; a file that exists is never changed.
   * @returns the learner's file
   * @throws HumanError 'no-folder', 'untrusted-workspace', 'outside-workspace', 'not-a-file', 'not-writable'
   */
  async ensure(lab: LabInfo): Promise<vscode.Uri> {
    const { ensureExercise } = await import('../../course/exercises/create-exercise.ts');
    const workspace = await this.workspace(lab);
    const { file } = await this.#enqueue(() => ensureExercise(workspace, lab, this.#given()));
    return vscode.Uri.file(file);
  }

  /** The lab whose exercise a file is, in whichever folder of the workspace. */
  labOf(uri: vscode.Uri, labs: readonly LabInfo[]): LabInfo | undefined {
    const folder = uri.scheme === 'file' && vscode.workspace.getWorkspaceFolder(uri);
    const lab = labs.find(({ id }) => id === parse(uri.fsPath).name);
    return folder && lab && exerciseFile(folder.uri.fsPath, lab.id) === uri.fsPath ? lab : undefined;
  }

  /**
   * Begins a lab's exercise again; the learner's file is kept beside the new one.
   * @returns the path of the kept file
   * @throws HumanError as {@link ensure}
   */
  async reset(lab: LabInfo): Promise<string> {
    const { restoreStarter } = await import('../../course/exercises/create-exercise.ts');
    const workspace = await this.workspace(lab);
    return this.#enqueue(() => restoreStarter(workspace, lab, this.#given()));
  }

  /**
   * The folder of the workspace in which a lab's exercise is, or is to be: the first that has it, else the first.
   * @throws HumanError 'no-folder', 'untrusted-workspace'
   */
  async workspace(lab: LabInfo): Promise<string> {
    const folders = localFolders();
    const [first] = folders;
    if (!first) throw noFolder();
    if (!vscode.workspace.isTrusted) throw untrusted();
    return folders.find((folder) => existsSync(exerciseFile(folder, lab.id))) ?? first;
  }

  async saveForRun(file: vscode.Uri): Promise<void> {
    this.saving = true;
    await saveIfDirty(file).finally(() => {
      this.saving = false;
    });
  }

  #given(): ExerciseSources {
    return { labs: `${this.#dist}/labs`, types: `${this.#dist}/types`, language: displayLanguage() };
  }
}

/** Writes down what the person has typed into a file but not saved: what runs is what is seen. */
export async function saveIfDirty(file: vscode.Uri): Promise<void> {
  const open = vscode.workspace.textDocuments.find(({ uri }) => uri.toString() === file.toString());
  if (open?.isDirty) await open.save();
}

function noFolder(): HumanError {
  return new HumanError(
    'no-folder',
    text(
      'The exercise needs a folder for your code, and none is open.',
      '练习需要一个文件夹来放你的代码，而现在没有打开任何文件夹。',
    ),
    text('Open a folder, then choose your code again.', '请先打开一个文件夹，再重新选择你的代码。'),
  );
}

function untrusted(): HumanError {
  return new HumanError(
    'untrusted-workspace',
    text('Code of an untrusted workspace is not run.', '不会运行不受信任的工作区中的代码。'),
    text('Trust this workspace, then choose your code again.', '请先信任此工作区，再重新选择你的代码。'),
  );
}
