/** Observes the workspace's source files, including their unsaved changes. */
import * as vscode from 'vscode';

/** Calls `changed` with the path of each file that is edited, saved, reverted, created or deleted. */
export function onSourceChange(changed: (path: string) => void): vscode.Disposable {
  const report = (uri: vscode.Uri): void => {
    if (uri.scheme === 'file') changed(uri.fsPath);
  };
  // A string pattern reuses VS Code's own workspace watcher.
  const watcher = vscode.workspace.createFileSystemWatcher('**');
  return vscode.Disposable.from(
    watcher,
    watcher.onDidCreate(report),
    watcher.onDidChange(report),
    watcher.onDidDelete(report),
    vscode.workspace.onDidChangeTextDocument(({ document }) => report(document.uri)),
    vscode.workspace.onDidOpenTextDocument(({ uri }) => report(uri)),
    vscode.workspace.onDidCloseTextDocument(({ uri }) => report(uri)),
  );
}

/** Returns a file's text in the editor if it has unsaved changes. */
export function unsavedText(path: string): string | undefined {
  return vscode.workspace.textDocuments
    .find(({ uri, isDirty }) => isDirty && uri.scheme === 'file' && uri.fsPath === path)
    ?.getText();
}
