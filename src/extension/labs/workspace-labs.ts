/** Discovers workspace labs. The lab process loads them, but is not started if the workspace has none. */
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as vscode from 'vscode';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { WorkspaceLabs as Found } from '../../common/protocol/lab-process-messages.ts';
import { folderName } from '../../common/workspace/exercise-paths.ts';
import { testsFolderName } from '../app/file-names.ts';
import type { LabProcess } from '../processes/lab-process.ts';
import { localFolders } from '../settings/current-settings.ts';

const noLabs: Found = { labs: [], broken: [] };
const otherFolders: readonly string[] = ['node_modules', testsFolderName];

export class WorkspaceLabs implements vscode.Disposable {
  readonly #process: LabProcess;
  readonly #log: vscode.LogOutputChannel;
  readonly #dist: string;
  readonly #changed = new vscode.EventEmitter<void>();
  readonly #disposables: vscode.Disposable;
  #found: Promise<Found> | undefined;
  /** Fires when labs may have been added, removed or changed. */
  readonly onDidChange = this.#changed.event;

  /** @param dist the package's dist folder */
  constructor(process: LabProcess, log: vscode.LogOutputChannel, dist: string) {
    this.#process = process;
    this.#dist = dist;
    this.#log = log;
    const changed = (uri?: unknown): void => {
      if (uri instanceof vscode.Uri && isOutsideLabFolders(uri)) return;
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

  /** Returns all workspace labs, including invalid ones, or none if the workspace is untrusted. Never rejects. */
  all(): Promise<Found> {
    this.#found ??= this.load().catch((error: unknown) => {
      this.#log.error(`Could not load the workspace labs: ${error}`);
      return noLabs;
    });
    return this.#found;
  }

  /**
   * Loads the labs by sending the workspace folders to the lab process. This must be repeated if the process restarts.
   * @throws HumanError in the same cases as {@link LabProcess.request}.
   */
  async load(): Promise<Found> {
    const folders = await foldersWithLabs();
    if (folders.length === 0) return noLabs;
    const { readWorkspaceLabs } = await import('../processes/message-validation.ts');
    return readWorkspaceLabs(await this.#process.request({ method: 'workspace', folders }));
  }

  /**
   * Loads a workspace lab before it is opened, and installs type declarations for its code. Does nothing for a built-in
   * lab.
   * @throws HumanError in the same cases as {@link LabProcess.request}.
   */
  async prepare({ folder }: LabInfo): Promise<void> {
    if (folder === undefined) return;
    const home = dirname(folder);
    const { ensureTypes } = await import('../../course/exercises/create-exercise.ts');
    const types = ensureTypes(dirname(home), home, join(this.#dist, 'types'));
    // The lab can run without the type declarations.
    await types.catch((error: unknown) => this.#log.warn(`Could not write the type declarations to ${home}: ${error}`));
    await this.load();
  }

  dispose(): void {
    this.#disposables.dispose();
  }
}

/**
 * Returns whether a path refers to an exercise, a progress file or a type declaration. These files share a parent
 * directory with the lab folders. Unlike a file name, a lab folder's name never contains a dot.
 */
function isOutsideLabFolders({ path }: vscode.Uri): boolean {
  const [name = '', ...below] = path.split(`/${folderName}/`).at(-1)?.split('/') ?? [];
  return otherFolders.includes(name) || (below.length === 0 && name.includes('.'));
}

/** Returns the absolute paths of the trusted workspace folders that may contain labs. */
async function foldersWithLabs(): Promise<string[]> {
  if (!vscode.workspace.isTrusted) return [];
  const found = await Promise.all(
    localFolders().map(async (folder) => {
      const entries = await readdir(join(folder, folderName), { withFileTypes: true }).catch(() => []);
      return entries.some((entry) => !entry.isFile() && !otherFolders.includes(entry.name)) ? [folder] : [];
    }),
  );
  return found.flat();
}
