/** The labs that the workspace brings along. The lab process reads them, and is not started for a workspace without any. */
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as vscode from 'vscode';
import { folderName } from '../../platform/files/exercise-paths.ts';
import type { LabInfo } from '../../protocol/catalogue.ts';
import type { WorkspaceLabs as Found } from '../../protocol/lab-process-messages.ts';
import type { LabProcess } from '../processes/lab-process.ts';
import { localFolders } from '../settings/current-settings.ts';

const nothing: Found = { labs: [], broken: [] };

export class WorkspaceLabs implements vscode.Disposable {
  readonly #process: LabProcess;
  readonly #log: vscode.LogOutputChannel;
  readonly #dist: string;
  readonly #changed = new vscode.EventEmitter<void>();
  readonly #disposables: vscode.Disposable;
  #found: Promise<Found> | undefined;
  /** Labs may have come, gone or changed. */
  readonly onDidChange = this.#changed.event;

  /** @param dist the package's dist folder */
  constructor(process: LabProcess, log: vscode.LogOutputChannel, dist: string) {
    this.#process = process;
    this.#dist = dist;
    this.#log = log;
    const changed = (uri?: unknown): void => {
      if (uri instanceof vscode.Uri && isBeside(uri)) return;
      this.#found = undefined;
      this.#changed.fire();
    };
    const watcher = vscode.workspace.createFileSystemWatcher(`**/${folderName}/**`);
    this.#disposables = vscode.Disposable.from(
      this.#changed,
      watcher,
      watcher.onDidCreate(changed),
      watcher.onDidDelete(changed),
      watcher.onDidChange(changed),
      vscode.workspace.onDidGrantWorkspaceTrust(changed),
      vscode.workspace.onDidChangeWorkspaceFolders(changed),
    );
  }

  /** All labs of the workspace, those that cannot be used too; none in a workspace that is not trusted. Never rejects. */
  all(): Promise<Found> {
    this.#found ??= this.load().catch((error: unknown) => {
      this.#log.error(`The labs of the workspace could not be read: ${error}`);
      return nothing;
    });
    return this.#found;
  }

  /**
   * Tells the lab process where the workspace is: one that has just started does not know.
   * @throws HumanError as {@link LabProcess.request}
   */
  async load(): Promise<Found> {
    const folders = await foldersWithLabs();
    if (folders.length === 0) return nothing;
    const { readWorkspaceLabs } = await import('../processes/message-validation.ts');
    return readWorkspaceLabs(await this.#process.request({ method: 'workspace', folders }));
  }

  /**
   * Has the lab process know a lab of the workspace before it is opened, and the editor the types of its code. Nothing for ours.
   * @throws HumanError as {@link LabProcess.request}
   */
  async prepare({ folder }: LabInfo): Promise<void> {
    if (folder === undefined) return;
    const home = dirname(folder);
    const { ensureTypes } = await import('../../course/exercises/create-exercise.ts');
    const types = ensureTypes(dirname(home), home, join(this.#dist, 'types'));
    // Without them the lab runs all the same.
    await types.catch((error: unknown) => this.#log.warn(`The types could not be put into ${home}: ${error}`));
    await this.load();
  }

  dispose(): void {
    this.#disposables.dispose();
  }
}

/** Exercises, progress and types lie beside the labs' folders, which have no dot in their names. */
function isBeside({ path }: vscode.Uri): boolean {
  const [name = '', ...below] = path.split(`/${folderName}/`).at(-1)?.split('/') ?? [];
  return name === 'node_modules' || (below.length === 0 && name.includes('.'));
}

/** Folders of a trusted workspace in which there may be labs; absolute paths. */
async function foldersWithLabs(): Promise<string[]> {
  if (!vscode.workspace.isTrusted) return [];
  const found = await Promise.all(
    localFolders().map(async (folder) => {
      const entries = await readdir(join(folder, folderName), { withFileTypes: true }).catch(() => []);
      return entries.some((entry) => !entry.isFile() && entry.name !== 'node_modules') ? [folder] : [];
    }),
  );
  return found.flat();
}
