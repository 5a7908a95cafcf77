/** Lists problems in the Problems view, highlights the lines that caused failures, and follows edits to those lines. */
import * as vscode from 'vscode';
import { staleLabel } from '../../common/course/exercise-results.ts';
import { localize } from '../ui/notifications.ts';
import { type BlamedLine, reasonRow } from './blamed-line.ts';
import { lineAfter } from './line-tracking.ts';

/** A problem's line is highlighted only if it is an error with a `short` annotation. The default severity is Error. */
export type LineProblem = Pick<BlamedLine, 'line' | 'message'> &
  Partial<BlamedLine & Pick<vscode.Diagnostic, 'severity' | 'code'>>;

interface Shown {
  readonly problem: LineProblem;
  readonly uri: vscode.Uri;
  /** The line's current position and content. */
  readonly line: vscode.TextLine;
  readonly isStale?: boolean;
}

const isIn = ({ uri }: Shown, document: vscode.TextDocument): boolean => uri.toString() === document.uri.toString();

export class LineProblems implements vscode.Disposable {
  readonly #collection: vscode.DiagnosticCollection;
  readonly #highlight = vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    backgroundColor: new vscode.ThemeColor('editorMarkerNavigationError.headerBackground'),
  });
  readonly #disposables: vscode.Disposable;
  readonly #changed = new vscode.EventEmitter<void>();
  /** Registered with the first reason, because VS Code then asks for the lenses of every file. */
  #lenses: vscode.Disposable | undefined;
  #shown: readonly Shown[] = [];
  /** A generation counter that prevents a slow file open from applying outdated problems. */
  #generation = 0;

  constructor(name: string) {
    this.#collection = vscode.languages.createDiagnosticCollection(name);
    this.#disposables = vscode.Disposable.from(
      this.#collection,
      this.#highlight,
      this.#changed,
      vscode.workspace.onDidChangeTextDocument((change) => this.#edited(change)),
      vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
    );
  }

  dispose(): void {
    this.#lenses?.dispose();
    this.#disposables.dispose();
  }

  clear(): void {
    this.#generation++;
    this.#put([]);
  }

  async add(problems: readonly LineProblem[]): Promise<void> {
    const generation = this.#generation;
    const added = await Promise.all(problems.map(locate));
    if (generation === this.#generation) this.#put([...this.#shown, ...added.flat()]);
  }

  remove(problems: readonly LineProblem[]): void {
    this.#put(this.#shown.filter(({ problem }) => !problems.includes(problem)));
  }

  markStale(problems: readonly LineProblem[]): void {
    this.#put(this.#shown.map((one) => (problems.includes(one.problem) ? { ...one, isStale: true } : one)));
  }

  #put(shown: readonly Shown[]): void {
    this.#shown = shown;
    this.#collection.clear();
    this.#collection.set(shown.map((one) => [one.uri, [diagnosticOf(one)]]));
    this.#paint();
    this.#changed.fire();
    if (!shown.some(({ problem }) => problem.short)) return;
    this.#lenses ??= vscode.languages.registerCodeLensProvider(
      { scheme: 'file' },
      {
        onDidChangeCodeLenses: this.#changed.event,
        provideCodeLenses: (document) => this.#blamedIn(document).map(reasonLens),
      },
    );
  }

  /** Moves each problem along with its line, or removes it if the line itself was edited. */
  #edited({ document, contentChanges }: vscode.TextDocumentChangeEvent): void {
    if (contentChanges.length === 0 || !this.#shown.some((one) => isIn(one, document))) return;
    this.#put(
      this.#shown.flatMap((one) => {
        if (!isIn(one, document)) return one;
        const line = lineAfter(one.line.lineNumber, contentChanges, document);
        return line === undefined || line >= document.lineCount ? [] : { ...one, line: document.lineAt(line) };
      }),
    );
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors)
      editor.setDecorations(
        this.#highlight,
        this.#blamedIn(editor.document).flatMap(({ problem, line }) =>
          problem.severity === vscode.DiagnosticSeverity.Warning ? [] : line.range,
        ),
      );
  }

  /** Returns the first problem with a reason on each line. */
  #blamedIn(document: vscode.TextDocument): Shown[] {
    const blamed = this.#shown.filter((one) => one.problem.short && isIn(one, document));
    return blamed.filter((one) => one === blamed.find(({ line }) => line.lineNumber === one.line.lineNumber));
  }
}

/** A decoration at the end of a long line would be off screen, so the reason is a lens above the line. */
function reasonLens({ problem: { message, short = message, severity }, line }: Shown): vscode.CodeLens {
  const icon = severity === vscode.DiagnosticSeverity.Warning ? 'warning' : 'error';
  return new vscode.CodeLens(line.range, {
    title: `$(${icon})\u00a0${reasonRow(localize(short))}`,
    tooltip: localize(message),
    command: 'workbench.actions.view.problems',
  });
}

/** Returns nothing if the file has been deleted since the run. */
async function locate(problem: LineProblem): Promise<Shown[]> {
  const uri = vscode.Uri.file(problem.line.file);
  const document = await vscode.workspace.openTextDocument(uri).then(undefined, () => undefined);
  return document ? [{ problem, uri, line: document.lineAt(Math.min(problem.line.line, document.lineCount) - 1) }] : [];
}

function diagnosticOf({ problem: { message, related = [], severity, code }, line, isStale }: Shown): vscode.Diagnostic {
  const start = line.range.start.with({ character: line.firstNonWhitespaceCharacterIndex });
  const diagnostic = new vscode.Diagnostic(line.range.with({ start }), localize(message), severity);
  diagnostic.source = 'Distributed Lab';
  if (isStale) diagnostic.message = `(${localize(staleLabel)}) ${diagnostic.message}`;
  if (code) diagnostic.code = code;
  diagnostic.relatedInformation = related.map(({ process, line: source, label }) => {
    const location = new vscode.Location(vscode.Uri.file(source.file), new vscode.Position(source.line - 1, 0));
    return new vscode.DiagnosticRelatedInformation(
      location,
      label ? localize(label) : localize(`Executed by ${process}`, `由 ${process} 执行`),
    );
  });
  return diagnostic;
}
