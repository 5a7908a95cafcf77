/** Lists the errors from the last compilation of the learner's code in the Problems view. */
import * as vscode from 'vscode';
import { CompileError, type CompileProblem } from '../../common/protocol/errors.ts';
import { lineAfter } from './line-tracking.ts';

export class CompileDiagnostics implements vscode.Disposable {
  readonly #problems = vscode.languages.createDiagnosticCollection('distributed-lab-compiler');
  readonly #listener = vscode.workspace.onDidChangeTextDocument((change) => this.#edited(change));

  /** Waits for a compilation, and replaces the listed errors with its own. */
  async track<T>(compilation: Promise<T>): Promise<T> {
    try {
      const result = await compilation;
      this.#problems.clear();
      return result;
    } catch (error) {
      if (error instanceof CompileError) await this.#show(error.problems);
      throw error;
    }
  }

  dispose(): void {
    this.#listener.dispose();
    this.#problems.dispose();
  }

  async #show(problems: readonly CompileProblem[]): Promise<void> {
    this.#problems.clear();
    for (const [file, inFile] of Map.groupBy(problems, (problem) => problem.file)) {
      const uri = vscode.Uri.file(file);
      const document = await vscode.workspace.openTextDocument(uri).then(undefined, () => undefined);
      if (!document) continue;
      const diagnostics = inFile.map(({ line, message }) => diagnosticAt(document, line - 1, message));
      this.#problems.set(uri, diagnostics);
    }
  }

  /** Moves each error along with its line, or removes it if the line itself was edited. */
  #edited({ document, contentChanges }: vscode.TextDocumentChangeEvent): void {
    const shown = this.#problems.get(document.uri) ?? [];
    if (shown.length === 0 || contentChanges.length === 0) return;
    const moved = shown.flatMap(({ range, message }) => {
      const line = lineAfter(range.start.line, contentChanges, document);
      return line === undefined ? [] : diagnosticAt(document, line, message);
    });
    this.#problems.set(document.uri, moved);
  }
}

function diagnosticAt(document: vscode.TextDocument, line: number, message: string): vscode.Diagnostic {
  const { range, firstNonWhitespaceCharacterIndex: character } = document.lineAt(
    Math.min(line, document.lineCount - 1),
  );
  const diagnostic = new vscode.Diagnostic(range.with({ start: range.start.with({ character }) }), message);
  diagnostic.source = vscode.l10n.t('Distributed Lab');
  return diagnostic;
}
