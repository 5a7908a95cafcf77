/** Highlights one source line at a time, in every editor that shows it, until its document is edited. */
import * as vscode from 'vscode';
import type { RangeMarks } from './range-marks.ts';

export class LineHighlight implements vscode.Disposable {
  readonly #decoration = vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    backgroundColor: new vscode.ThemeColor('editor.findMatchHighlightBackground'),
    // High-contrast themes define a border instead of a background.
    borderColor: new vscode.ThemeColor('editor.findMatchHighlightBorder'),
    borderStyle: 'solid',
    borderWidth: '1px 0',
    overviewRulerColor: new vscode.ThemeColor('editorOverviewRuler.findMatchForeground'),
    overviewRulerLane: vscode.OverviewRulerLane.Full,
  });
  /** Only an outline, because a background would darken a marked line and make it look like the most important one. */
  readonly #light = vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    borderColor: new vscode.ThemeColor('editorLineNumber.foreground'),
    borderStyle: 'dotted',
    borderWidth: '1px 0',
  });
  readonly #disposables = vscode.Disposable.from(
    this.#decoration,
    this.#light,
    vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
    vscode.workspace.onDidChangeTextDocument(({ document, contentChanges }) => {
      if (contentChanges.length > 0 && this.rangeIn(document)) this.set(undefined);
    }),
    vscode.window.onDidChangeTextEditorSelection(({ textEditor, selections }) => {
      const range = this.#untilCursorLeaves && this.rangeIn(textEditor.document);
      if (range && range.start.line !== selections[0]?.active.line) this.set(undefined);
    }),
  );
  #location: vscode.Location | undefined;
  #untilCursorLeaves = false;
  readonly #marks: RangeMarks;

  /** @param marks In a document that has these marks, the highlight is lighter than they are. */
  constructor(marks: RangeMarks) {
    this.#marks = marks;
  }

  set(location: vscode.Location | undefined, { untilCursorLeaves = false } = {}): void {
    this.#location = location;
    this.#untilCursorLeaves = untilCursorLeaves;
    this.#paint();
  }

  /** Returns the highlighted range if it is in the given document. */
  rangeIn({ uri }: vscode.TextDocument): vscode.Range | undefined {
    return this.#location?.uri.toString() === uri.toString() ? this.#location.range : undefined;
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors) {
      const range = this.rangeIn(editor.document);
      const isSecond = this.#marks.rangesIn(editor.document).length > 0;
      editor.setDecorations(this.#decoration, range && !isSecond ? [range] : []);
      editor.setDecorations(this.#light, range && isSecond ? [range] : []);
    }
  }
}
