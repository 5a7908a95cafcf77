/** Records the changes to open documents while a search runs. */
import * as vscode from 'vscode';

export class EditTracker implements vscode.Disposable {
  /** The files that changed in an editor or on disk. Their recorded line numbers may no longer match. */
  readonly changedFiles = new Set<string>();
  /** The document that the user edited last. */
  lastEdited: vscode.Uri | undefined;
  readonly #subscription = vscode.workspace.onDidChangeTextDocument(({ document, contentChanges }) => {
    if (contentChanges.length > 0 && document.uri.scheme === 'file') this.changedFiles.add(document.uri.fsPath);
    // After the first edit, VS Code reports the dirty state in a separate event that has no content changes.
    if (isUserEdit(document)) this.lastEdited = document.uri;
  });

  dispose(): void {
    this.#subscription.dispose();
  }
}

/**
 * VS Code does not report who changed a document. A reload from disk leaves the document clean, and VS Code saves a
 * setting by editing settings.json without showing it.
 */
function isUserEdit(document: vscode.TextDocument): boolean {
  return document.isDirty && vscode.window.visibleTextEditors.some((editor) => editor.document === document);
}
