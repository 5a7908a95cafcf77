/** Marks whole lines of read-only code, in every editor that shows them. */
import * as vscode from 'vscode';

export class RangeMarks implements vscode.Disposable {
  readonly #decoration: vscode.TextEditorDecorationType;
  readonly #disposables: vscode.Disposable;
  #locations: readonly vscode.Location[] = [];

  /** Both colors are theme color IDs. High-contrast themes define no background, so each line also gets a bar. */
  constructor(background: string, bar: string) {
    this.#decoration = vscode.window.createTextEditorDecorationType({
      isWholeLine: true,
      backgroundColor: new vscode.ThemeColor(background),
      borderColor: new vscode.ThemeColor(bar),
      borderStyle: 'solid',
      borderWidth: '0 0 0 3px',
      overviewRulerColor: new vscode.ThemeColor(bar),
      overviewRulerLane: vscode.OverviewRulerLane.Left,
    });
    this.#disposables = vscode.Disposable.from(
      this.#decoration,
      vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
    );
  }

  set(locations: readonly vscode.Location[]): void {
    this.#locations = locations;
    this.#paint();
  }

  rangesIn({ uri }: vscode.TextDocument): vscode.Range[] {
    return this.#locations.filter((one) => one.uri.toString() === uri.toString()).map(({ range }) => range);
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors)
      editor.setDecorations(this.#decoration, this.rangesIn(editor.document));
  }
}
