/** The line that a run blames lights up in the learner's file: in the list of problems, and in the editor with a few words behind it. */
import * as vscode from 'vscode';
import type { WindowSession } from '../labs/window-session.ts';
import { localize } from '../ui/notifications.ts';
import type { BlamedLine } from './blamed-line.ts';
import { blamedLineOf } from './blamed-line.ts';
import { lineAfter } from './line-tracking.ts';

interface Shown {
  readonly mark: BlamedLine;
  readonly uri: vscode.Uri;
  /** From 0; the line moves as the person types above it. */
  readonly line: number;
}

export class Diagnostics implements vscode.Disposable {
  readonly #session: WindowSession;
  readonly #problems = vscode.languages.createDiagnosticCollection('distributed-lab');
  readonly #lit = vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    backgroundColor: new vscode.ThemeColor('editorMarkerNavigationError.headerBackground'),
    after: { color: new vscode.ThemeColor('editorError.foreground'), fontStyle: 'italic', margin: '0 0 0 2em' },
  });
  readonly #disposables: vscode.Disposable;
  /** The run whose verdict has been taken in. */
  #run: string | undefined;
  #shown: Shown | undefined;
  /** Counts what was begun, so that a file that opens late is not marked for a run that is over. */
  #turn = 0;

  constructor(session: WindowSession) {
    this.#session = session;
    this.#disposables = vscode.Disposable.from(
      this.#problems,
      this.#lit,
      { dispose: session.onChange(() => void this.#follow()) },
      vscode.workspace.onDidChangeTextDocument((change) => this.#edited(change)),
      vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
    );
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  async #follow(): Promise<void> {
    const { header, verdict } = this.#session;
    const run = header && verdict ? header.run : undefined;
    if (run === this.#run) return;
    this.#run = run;
    this.#put(undefined);
    const mark = header && verdict && blamedLineOf(header, verdict);
    if (!mark) return;
    const turn = this.#turn;
    const uri = vscode.Uri.file(mark.line.file);
    // The text tells where in the line the code begins; the file may have gone since the run.
    const document = await vscode.workspace.openTextDocument(uri).then(undefined, () => undefined);
    if (turn !== this.#turn || !document) return;
    const line = Math.min(mark.line.line, document.lineCount) - 1;
    this.#put({ mark, uri, line }, document);
  }

  #put(shown: Shown | undefined, document?: vscode.TextDocument): void {
    this.#turn++;
    this.#shown = shown;
    this.#problems.clear();
    if (shown && document) this.#problems.set(shown.uri, [problemOf(shown.mark, document.lineAt(shown.line))]);
    this.#paint();
  }

  /** A line that was edited is no longer the one that was run; one that was moved takes its mark along. */
  #edited({ document, contentChanges }: vscode.TextDocumentChangeEvent): void {
    const shown = this.#shown;
    if (!shown || document.uri.toString() !== shown.uri.toString() || contentChanges.length === 0) return;
    const line = lineAfter(shown.line, contentChanges, document);
    if (line === shown.line) return;
    if (line === undefined || line >= document.lineCount) this.#put(undefined);
    else this.#put({ ...shown, line }, document);
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors) {
      const { document } = editor;
      const shown = document.uri.toString() === this.#shown?.uri.toString() ? this.#shown : undefined;
      const { range } = document.lineAt(Math.min(shown?.line ?? 0, document.lineCount - 1));
      const contentText = shown ? `← ${localize(shown.mark.short)}` : '';
      editor.setDecorations(this.#lit, shown ? [{ range, renderOptions: { after: { contentText } } }] : []);
    }
  }
}

function problemOf({ message, related }: BlamedLine, line: vscode.TextLine): vscode.Diagnostic {
  const start = line.range.start.with({ character: line.firstNonWhitespaceCharacterIndex });
  const problem = new vscode.Diagnostic(line.range.with({ start }), localize(message), vscode.DiagnosticSeverity.Error);
  problem.source = vscode.l10n.t('Distributed Lab');
  problem.relatedInformation = related.map(({ process, line: place }) => {
    const location = new vscode.Location(vscode.Uri.file(place.file), new vscode.Position(place.line - 1, 0));
    return new vscode.DiagnosticRelatedInformation(location, vscode.l10n.t('Done by {0}', process));
  });
  return problem;
}
