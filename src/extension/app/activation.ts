/** Registers the entry points of Break My Service. The implementation is loaded on first use. */
import * as vscode from 'vscode';
import { folderName } from '../../common/workspace/exercise-paths.ts';
import type { Host } from '../actions/host.ts';
import type { LazyInspector } from '../inspector/activation.ts';
import { type AppCommand, appCommands } from '../manifest-ids.ts';
import { showingErrors } from '../ui/notifications.ts';
import type { AppController } from './controller.ts';
import { isServiceFile, skippedFolders, testsGlob } from './file-names.ts';
import type { SavedSearches } from './results.ts';

export class LazyAppTesting {
  readonly #host: Host;
  readonly #inspector: LazyInspector;
  readonly #saved: SavedSearches;
  readonly #extension: vscode.Uri;
  #controller: AppController | undefined;

  constructor(
    host: Host,
    inspector: LazyInspector,
    saved: SavedSearches,
    { subscriptions, extensionUri }: vscode.ExtensionContext,
  ) {
    this.#host = host;
    this.#inspector = inspector;
    this.#saved = saved;
    this.#extension = extensionUri;
    const check = (document: vscode.TextDocument): void => {
      if (!this.#controller && isServiceFile(document.uri.path, () => document.getText())) void this.#use(() => {});
    };
    const refreshTests = async (): Promise<void> => {
      if (this.#controller || (await vscode.workspace.findFiles(`${testsGlob}/*`, skippedFolders, 1)).length > 0)
        void this.#use(({ tests }) => tests.refresh());
    };
    // When a folder is moved or deleted, only that folder is reported.
    const watcher = vscode.workspace.createFileSystemWatcher(`{**/${folderName},${testsGlob},${testsGlob}/*}`);
    subscriptions.push(
      watcher,
      watcher.onDidCreate(refreshTests),
      watcher.onDidChange(refreshTests),
      watcher.onDidDelete(refreshTests),
      vscode.workspace.onDidChangeWorkspaceFolders(refreshTests),
      vscode.workspace.onDidOpenTextDocument(check),
      vscode.workspace.onDidSaveTextDocument(check),
      ...Object.entries(appCommands).map(([name, id]) =>
        vscode.commands.registerCommand(id, (argument?: unknown) =>
          this.#use((controller) => controller.run(name as AppCommand, argument)),
        ),
      ),
    );
    setImmediate(() => {
      vscode.workspace.textDocuments.forEach(check);
      if (saved.read(Boolean)['services']?.length) void this.#use(() => {});
      void refreshTests();
    });
  }

  async close(): Promise<void> {
    await this.#controller?.close();
  }

  #use(action: (controller: AppController) => unknown): Promise<void> {
    return showingErrors(this.#host.log, async () => {
      const { AppController } = await import('./controller.ts');
      this.#controller ??= new AppController(
        this.#host,
        () => this.#inspector.sandboxEnvironment(),
        this.#saved,
        this.#extension,
      );
      await this.#controller.restored;
      await action(this.#controller);
    });
  }
}
