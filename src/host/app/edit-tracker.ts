/** Records the changes to open documents while a search runs. */
import * as vscode from 'vscode';

export class EditTracker implements vscode.Disposable {
  /** The files that changed in an editor or on disk. Their recorded line numbers may no longer match. */
  readonly changedFiles = new Set<string>();
  /** Whether the user edited a document. A reload from disk, such as that of the service's log, does not count. */
  hasUserEdits = false;
  readonly #subscription = vscode.workspace.onDidChangeTextDocument(({ document, contentChanges }) => {
    if (contentChanges.length > 0 && document.uri.scheme === 'file') this.changedFiles.add(document.uri.fsPath);
    // After the first edit, VS Code reports the dirty state in a separate event that has no content changes.
    this.hasUserEdits ||= document.isDirty;
  });

  dispose(): void {
    this.#subscription.dispose();
  }
}
