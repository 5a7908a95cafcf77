/** Reports the mistakes in open service files as the user types. */
import * as vscode from 'vscode';
import { AppFileError } from '../../break-my-service/setup/service-file/app-file-error.ts';
import { parseApp } from '../../break-my-service/setup/service-file/read.ts';
import { maxBytes } from '../../common/platform/files/size-limits.ts';
import { text } from '../../common/text/text.ts';
import { onLanguageChange } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { isServiceFile } from './file-names.ts';

/** Longer than the delay of VS Code's JSON validation, so that its diagnostics usually arrive first. */
const delayMs = 600;

export class ServiceFileDiagnostics implements vscode.Disposable {
  readonly #problems = vscode.languages.createDiagnosticCollection('distributed-lab-service-file');
  readonly #disposables: vscode.Disposable;
  #timer: NodeJS.Timeout | undefined;

  constructor() {
    const changed = ({ path }: vscode.Uri): void => {
      if (path.endsWith('app.json')) this.#schedule();
    };
    this.#disposables = vscode.Disposable.from(
      this.#problems,
      vscode.workspace.onDidOpenTextDocument(({ uri }) => changed(uri)),
      vscode.workspace.onDidChangeTextDocument(({ document }) => changed(document.uri)),
      vscode.workspace.onDidCloseTextDocument(({ uri }) => this.#set(uri, [])),
      vscode.languages.onDidChangeDiagnostics(({ uris }) => uris.forEach(changed)),
      onLanguageChange(() => this.#schedule()),
    );
    this.#schedule();
  }

  dispose(): void {
    clearTimeout(this.#timer);
    this.#disposables.dispose();
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      for (const document of vscode.workspace.textDocuments) this.#set(document.uri, diagnosticsOf(document));
    }, delayMs);
  }

  /** Skips redundant updates, because each update schedules another check. */
  #set(uri: vscode.Uri, found: vscode.Diagnostic[]): void {
    if (JSON.stringify(found) !== JSON.stringify(this.#problems.get(uri) ?? [])) this.#problems.set(uri, found);
  }
}

/** VS Code's JSON validation names no source for a schema violation. */
function isFromJsonServer({ source = 'json', severity }: vscode.Diagnostic): boolean {
  return /^jsonc?$/.test(source) && severity <= vscode.DiagnosticSeverity.Warning;
}

function diagnosticsOf(document: vscode.TextDocument): vscode.Diagnostic[] {
  const { uri } = document;
  if (uri.scheme !== 'file' || !isServiceFile(uri.path, () => document.getText())) return [];
  const json = document.getText();
  if (json.length > maxBytes.lab || vscode.languages.getDiagnostics(uri).some(isFromJsonServer)) return [];
  try {
    parseApp('', { file: uri.fsPath, json });
    return [];
  } catch (error) {
    if (!(error instanceof AppFileError)) throw error;
    const { line, column, why, next = text('', '') } = error;
    const start = document.validatePosition(new vscode.Position(line - 1, column - 1));
    const range =
      document.getWordRangeAtPosition(start, /"(?:[^"\\]|\\.)*"/) ?? document.lineAt(start).range.with({ start });
    const message = text(
      `${why.en.charAt(0).toUpperCase()}${why.en.slice(1)}. ${next.en}`,
      `${why['zh-cn']}。${next['zh-cn']}`,
    );
    const diagnostic = new vscode.Diagnostic(range, localize(message));
    diagnostic.source = 'Distributed Lab';
    return [diagnostic];
  }
}
