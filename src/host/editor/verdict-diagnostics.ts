/** Highlights and annotates the line that caused a failure in the learner's file, and lists it in the Problems view. */
import * as vscode from 'vscode';
import { isCurrentFailure, isStale, resultOfRun } from '../../protocol/exercise-results.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { localize } from '../ui/notifications.ts';
import type { BlamedLine } from './blamed-line.ts';
import { blamedLineOf } from './blamed-line.ts';
import { lineAfter } from './line-tracking.ts';

interface Shown {
  readonly mark: BlamedLine;
  readonly uri: vscode.Uri;
  /** The zero-based line number, updated when the user edits the lines above. */
  readonly line: number;
}

export class Diagnostics implements vscode.Disposable {
  readonly #session: WindowSession;
  readonly #problems = vscode.languages.createDiagnosticCollection('distributed-lab');
  readonly #highlight = vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    backgroundColor: new vscode.ThemeColor('editorMarkerNavigationError.headerBackground'),
    after: { color: new vscode.ThemeColor('editorError.foreground'), fontStyle: 'italic', margin: '0 0 0 2em' },
  });
  readonly #disposables: vscode.Disposable;
  /** The ID of the run whose verdict was last processed. */
  #run: string | undefined;
  /** The revision of the code that the diagnostic was reported for. */
  #revision: string | undefined;
  #shown: Shown | undefined;
  /** A generation counter that prevents a slow file open from applying an outdated diagnostic. */
  #generation = 0;

  constructor(session: WindowSession) {
    this.#session = session;
    this.#disposables = vscode.Disposable.from(
      this.#problems,
      this.#highlight,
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
    if (!header) {
      this.#run = undefined;
      return this.#put(undefined);
    }
    const progress = this.#session.progressOf(header.lab);
    const result = resultOfRun(this.#session.state.results, header.run);
    if (!verdict || !result || header.run === this.#run) return;
    // A run of edited code is not marked unless the edit is undone, because its line numbers may no longer match.
    if (isStale(result, progress)) return;
    this.#run = header.run;
    const mark = blamedLineOf(header, verdict);
    // A run that passes does not clear a failure of the same code.
    const hasFailure = Object.values(progress?.results ?? {}).some(isCurrentFailure);
    if (!mark && hasFailure && this.#revision === progress?.revision) return;
    this.#revision = result.revision;
    this.#put(undefined);
    if (!mark) return;
    const generation = this.#generation;
    const uri = vscode.Uri.file(mark.line.file);
    // The document is needed to find the line's indentation. The file may have been deleted since the run.
    const document = await vscode.workspace.openTextDocument(uri).then(undefined, () => undefined);
    if (generation !== this.#generation || !document) return;
    const line = Math.min(mark.line.line, document.lineCount) - 1;
    this.#put({ mark, uri, line }, document);
  }

  #put(shown: Shown | undefined, document?: vscode.TextDocument): void {
    this.#generation++;
    this.#shown = shown;
    this.#problems.clear();
    if (shown && document) this.#problems.set(shown.uri, [problemOf(shown.mark, document.lineAt(shown.line))]);
    this.#paint();
  }

  /** Moves the diagnostic along with its line, or clears it if the line itself was edited. */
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
      editor.setDecorations(this.#highlight, shown ? [{ range, renderOptions: { after: { contentText } } }] : []);
    }
  }
}

function problemOf({ message, related }: BlamedLine, line: vscode.TextLine): vscode.Diagnostic {
  const start = line.range.start.with({ character: line.firstNonWhitespaceCharacterIndex });
  const problem = new vscode.Diagnostic(line.range.with({ start }), localize(message), vscode.DiagnosticSeverity.Error);
  problem.source = vscode.l10n.t('Distributed Lab');
  problem.relatedInformation = related.map(({ process, line: source }) => {
    const location = new vscode.Location(vscode.Uri.file(source.file), new vscode.Position(source.line - 1, 0));
    return new vscode.DiagnosticRelatedInformation(location, vscode.l10n.t('Executed by {0}', process));
  });
  return problem;
}
