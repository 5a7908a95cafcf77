/** Marks whole lines of read-only code, in every editor that shows them. */
import * as vscode from 'vscode';

/** Both colors are theme color IDs. High-contrast themes define no background, so each line also gets a bar. */
function decoration(background: string, bar: string): vscode.TextEditorDecorationType {
  return vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    backgroundColor: new vscode.ThemeColor(background),
    borderColor: new vscode.ThemeColor(bar),
    borderStyle: 'solid',
    borderWidth: '0 0 0 3px',
    overviewRulerColor: new vscode.ThemeColor(bar),
    overviewRulerLane: vscode.OverviewRulerLane.Left,
  });
}

export class RangeMarks implements vscode.Disposable {
  readonly #marked = decoration('distributedLab.markBackground', 'editorWarning.foreground');
  readonly #added = decoration('diffEditor.insertedLineBackground', 'editorGutter.addedBackground');
  readonly #disposables = vscode.Disposable.from(
    this.#marked,
    this.#added,
    vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
  );
  #locations: readonly vscode.Location[] = [];
  #areAdded = false;

  set(locations: readonly vscode.Location[], areAdded = false): void {
    this.#locations = locations;
    this.#areAdded = areAdded;
    this.#paint();
  }

  rangesIn({ uri }: vscode.TextDocument): vscode.Range[] {
    return this.#locations.filter((one) => one.uri.toString() === uri.toString()).map(({ range }) => range);
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors) {
      const ranges = this.rangesIn(editor.document);
      editor.setDecorations(this.#marked, this.#areAdded ? [] : ranges);
      editor.setDecorations(this.#added, this.#areAdded ? ranges : []);
    }
  }
}
