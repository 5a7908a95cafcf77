/**
 * Displays sandbox activity in the editor. Source lines are annotated with the locks they hold or are waiting for.
 * Warnings appear in the Problems view, and the status bar shows a summary.
 */
import * as vscode from 'vscode';
import { labels } from '../../common/inspector/labels.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import type { WarningRecord } from '../../common/protocol/inspector/records.ts';
import { editorPath } from '../editor/editor-paths.ts';
import { lineAfter } from '../editor/line-tracking.ts';
import { inspectorCommands } from '../manifest-ids.ts';
import { localFolders } from '../settings/current-settings.ts';
import { displayLanguage, onLanguageChange } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { CurrentWarnings } from './current-warnings.ts';
import { type LineNote, lineNotes, noteLabel } from './line-notes.ts';
import type { InspectorSession } from './session.ts';

const refreshMs = 200;
const maxAnchors = 10_000;

/**
 * The current position of a reported line. `line` is zero-based, and undefined once the line itself has been edited.
 */
interface Anchor {
  readonly uri: vscode.Uri;
  line: number | undefined;
}

export class Annotations implements vscode.Disposable {
  readonly #session: InspectorSession;
  readonly #problems = vscode.languages.createDiagnosticCollection('distributed-lab-inspector');
  readonly #status = vscode.window.createStatusBarItem('distributedLab.sandbox', vscode.StatusBarAlignment.Left);
  readonly #decoration = vscode.window.createTextEditorDecorationType({
    after: { fontStyle: 'italic', margin: '0 0 0 2em' },
  });
  readonly #anchors = new Map<string, Anchor>();
  #warnings = new CurrentWarnings();
  /** The content last sent to each editor and the Problems view, used to skip redundant updates. */
  readonly #shown = new WeakMap<object, string>();
  readonly #disposables: vscode.Disposable;
  #timer: NodeJS.Timeout | undefined;

  constructor(session: InspectorSession) {
    this.#session = session;
    this.#status.command = { command: inspectorCommands.openInspector, title: '', arguments: [{ mode: session.mode }] };
    const schedule = (): void => this.#schedule();
    session.on('batch', schedule);
    session.on('status', () => {
      this.#anchors.clear();
      this.#warnings = new CurrentWarnings();
      schedule();
    });
    this.#disposables = vscode.Disposable.from(
      this.#problems,
      this.#status,
      this.#decoration,
      onLanguageChange(schedule),
      vscode.window.onDidChangeVisibleTextEditors(schedule),
      vscode.workspace.onDidChangeTextDocument((change) => this.#followEdit(change)),
    );
  }

  /** Hides a warning until it occurs again. */
  dismiss(warning: string, count: number): void {
    this.#warnings.dismiss(warning, count);
    this.#schedule();
  }

  dispose(): void {
    // Schedule a refresh and then cancel it. This leaves `#timer` set, which prevents any further refreshes.
    this.#schedule();
    clearTimeout(this.#timer);
    this.#disposables.dispose();
  }

  #schedule(): void {
    this.#timer ??= setTimeout(() => this.#refresh(), refreshMs);
  }

  #refresh(): void {
    this.#timer = undefined;
    if (this.#anchors.size > maxAnchors) this.#anchors.clear();
    const snapshot = this.#session.snapshot();
    const notes = lineNotes(snapshot);
    const warnings = this.#warnings.of(snapshot);
    this.#decorate(notes);
    this.#listProblems(warnings);
    this.#showStatus(warnings.length);
    // Keep refreshing even if no events arrive, because a lease still counts down while the program is paused at a
    // breakpoint.
    if (notes.length > 0) this.#schedule();
  }

  #decorate(notes: readonly LineNote[]): void {
    const anchored = notes.map((note) => ({ ...note, anchor: this.#anchor(String(note.pid), note.line) }));
    const byFile = Map.groupBy(anchored, ({ anchor }) => anchor.uri.toString());
    for (const editor of vscode.window.visibleTextEditors) {
      const { document } = editor;
      const byLine = Map.groupBy(byFile.get(inWorkspace(document.uri).toString()) ?? [], ({ anchor }) => anchor.line);
      const decorations = [...byLine].flatMap(([line, own]): vscode.DecorationOptions[] => {
        if (line === undefined || line >= document.lineCount) return [];
        const severity = own.some(({ waiting }) => waiting) ? 'editorWarning' : 'editorInfo';
        const after = {
          contentText: noteLabel(own, displayLanguage()),
          color: new vscode.ThemeColor(`${severity}.foreground`),
        };
        const { end } = document.lineAt(line).range;
        return [{ range: new vscode.Range(end, end), renderOptions: { after } }];
      });
      if (this.#changed(editor, decorations)) editor.setDecorations(this.#decoration, decorations);
    }
  }

  #listProblems(warnings: readonly WarningRecord[]): void {
    const problems = warnings.flatMap((warning): [vscode.Uri, vscode.Diagnostic[]][] => {
      const locate = (source: SourceLine | undefined): vscode.Location | undefined =>
        source && locationOf(this.#anchor(`${warning.id}/${warning.count}`, source));
      const location = locate(warning.line ?? warning.evidence.findLast(({ line }) => line)?.line);
      if (!location) return [];
      const problem = new vscode.Diagnostic(location.range, problemText(warning), vscode.DiagnosticSeverity.Warning);
      problem.source = 'Distributed Lab';
      problem.code = warning.name;
      problem.relatedInformation = warning.evidence.flatMap((evidence) => {
        const related = locate(evidence.line);
        return related ? [new vscode.DiagnosticRelatedInformation(related, localize(evidence.text))] : [];
      });
      return [[location.uri, [problem]]];
    });
    if (
      !this.#changed(
        this.#problems,
        problems.map(([uri, own]) => [uri.path, own]),
      )
    )
      return;
    this.#problems.clear();
    this.#problems.set(problems);
  }

  #showStatus(warnings: number): void {
    const { live } = this.#session;
    const label = `$(database) ${localize('Sandbox', '沙箱')}${warnings > 0 ? ` $(warning) ${warnings}` : ''}`;
    if (!this.#changed(this.#status, [live, label])) return;
    this.#status.name = localize('Distributed Lab Sandbox', 'Distributed Lab 沙箱');
    this.#status.text = label;
    this.#status.tooltip = localize('Open Inspector', '打开检查器');
    if (live) this.#status.show();
    else this.#status.hide();
  }

  #anchor(owner: string, { file, line }: SourceLine): Anchor {
    const key = `${owner}:${line}:${file}`;
    const anchor = this.#anchors.get(key) ?? { uri: inWorkspace(vscode.Uri.file(file)), line: line - 1 };
    this.#anchors.set(key, anchor);
    return anchor;
  }

  #followEdit({ document, contentChanges }: vscode.TextDocumentChangeEvent): void {
    const edited = inWorkspace(document.uri).toString();
    for (const anchor of this.#anchors.values()) {
      if (anchor.line === undefined || anchor.uri.toString() !== edited) continue;
      anchor.line = lineAfter(anchor.line, contentChanges, document);
      this.#schedule();
    }
  }

  #changed(target: object, content: unknown): boolean {
    const json = JSON.stringify(content);
    if (this.#shown.get(target) === json) return false;
    this.#shown.set(target, json);
    return true;
  }
}

/** A linked file can be open under both of its paths, because the debugger opens the real one. */
function inWorkspace(uri: vscode.Uri): vscode.Uri {
  return uri.scheme === 'file' ? vscode.Uri.file(editorPath(uri.fsPath, localFolders())) : uri;
}

function problemText({ message, inferred, advice }: WarningRecord): string {
  const cause = inferred ? `${localize(message)} (${localize(labels.inferred)})` : localize(message);
  return advice ? `${cause}\n${localize(advice)}` : cause;
}

/** Returns the location of the whole line, excluding its indentation if the file is open. */
function locationOf({ uri, line }: Anchor): vscode.Location | undefined {
  if (line === undefined) return undefined;
  const document = vscode.workspace.textDocuments.find((open) => open.uri.toString() === uri.toString());
  const content = document && line < document.lineCount ? document.lineAt(line) : undefined;
  const start = content?.firstNonWhitespaceCharacterIndex ?? 0;
  return new vscode.Location(uri, new vscode.Range(line, start, line, content?.text.length ?? 0));
}
