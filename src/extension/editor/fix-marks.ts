/** Marks the lines that a fix adds, in every editor that shows the solution. */
import * as vscode from 'vscode';
import type { Hunk } from '../../common/protocol/lab-lesson.ts';

export class FixMarks implements vscode.Disposable {
  readonly #decoration = vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    backgroundColor: new vscode.ThemeColor('diffEditor.insertedLineBackground'),
    // High-contrast themes define no background.
    borderColor: new vscode.ThemeColor('editorGutter.addedBackground'),
    borderStyle: 'solid',
    borderWidth: '0 0 0 3px',
    overviewRulerColor: new vscode.ThemeColor('editorOverviewRuler.addedForeground'),
    overviewRulerLane: vscode.OverviewRulerLane.Left,
  });
  readonly #disposables = vscode.Disposable.from(
    this.#decoration,
    vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
  );
  #fix: { readonly uri: vscode.Uri; readonly hunks: readonly Hunk[] } | undefined;

  set(uri: vscode.Uri, hunks: readonly Hunk[]): void {
    this.#fix = { uri, hunks };
    this.#paint();
  }

  clear(): void {
    this.#fix = undefined;
    this.#paint();
  }

  areIn(uri: vscode.Uri): boolean {
    return this.#fix?.uri.toString() === uri.toString();
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  #paint(): void {
    const added = this.#fix?.hunks.flatMap(addedLines) ?? [];
    for (const editor of vscode.window.visibleTextEditors)
      editor.setDecorations(this.#decoration, this.areIn(editor.document.uri) ? added : []);
  }
}

function addedLines({ line, lines }: Hunk): vscode.Range[] {
  return lines
    .filter((one) => !one.startsWith('-'))
    .flatMap((one, i) => (one.startsWith('+') ? new vscode.Range(line - 1 + i, 0, line - 1 + i, 0) : []));
}
