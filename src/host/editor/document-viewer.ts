/** Opens lab code and guides in the first editor column, so that the panel stays visible beside them. */

import { isAbsolute, join, resolve } from 'node:path';
import * as vscode from 'vscode';
import { documentPath, readDocument, unknownFile } from '../../course/documents/read-document.ts';
import type { LabInfo } from '../../protocol/catalogue.ts';
import { codeChoices } from '../../protocol/client-choices.ts';
import type { SourceLine } from '../../protocol/history.ts';
import type { SharedFile } from '../../protocol/shared-run.ts';
import { scheme } from '../manifest-ids.ts';
import { displayLanguage } from '../ui/display-language.ts';

export class DocumentViewer implements vscode.TextDocumentContentProvider, vscode.Disposable {
  readonly #dist: string;
  /** Generated documents, by path. */
  readonly #generated = new Map<string, string>();
  readonly #changed = new vscode.EventEmitter<vscode.Uri>();
  readonly #highlight = vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    backgroundColor: new vscode.ThemeColor('editor.findMatchHighlightBackground'),
    overviewRulerColor: new vscode.ThemeColor('editorOverviewRuler.findMatchForeground'),
    overviewRulerLane: vscode.OverviewRulerLane.Full,
  });
  readonly #disposables: vscode.Disposable;
  readonly onDidChange = this.#changed.event;

  /** @param dist the package's dist folder */
  constructor(dist: string) {
    this.#dist = dist;
    this.#disposables = vscode.Disposable.from(
      this.#changed,
      this.#highlight,
      vscode.workspace.registerTextDocumentContentProvider(scheme, this),
    );
  }

  provideTextDocumentContent(uri: vscode.Uri): string | Promise<string> {
    return this.#generated.get(uri.path) ?? readDocument(this.#dist, uri.path, displayLanguage());
  }

  /** Shows a client's code without moving the focus. Does nothing if the lab has no such client. */
  async showClient(lab: LabInfo, client: string): Promise<void> {
    const file = codeChoices(lab).find(({ id }) => id === client)?.file;
    if (file) await this.#show(documentUri(file), { preserveFocus: true });
  }

  /** Opens the learner's file in a non-preview tab without moving the focus. */
  async showFile(uri: vscode.Uri): Promise<void> {
    await this.#show(uri, { preserveFocus: true, preview: false });
  }

  /**
   * Shows a line and highlights it until the cursor leaves it.
   * @param mine the absolute path of the learner's file
   * @throws HumanError 'unknown-file' if the file is not built-in lab code, the learner's file or a workspace file.
   */
  async showLine({ file, line }: SourceLine, mine: string | null): Promise<void> {
    const position = new vscode.Position(line - 1, 0);
    const range = new vscode.Range(position, position);
    const editor = await this.#show(uriOfLine(file, mine), { selection: range });
    editor.revealRange(range, vscode.TextEditorRevealType.InCenter);
    editor.setDecorations(this.#highlight, [range]);
    const elsewhere = vscode.window.onDidChangeTextEditorSelection(({ textEditor, selections }) => {
      if (textEditor !== editor || selections[0]?.active.line === position.line) return;
      editor.setDecorations(this.#highlight, []);
      elsewhere.dispose();
    });
  }

  /** Registers the source files embedded in a shared run, so that its line links can be opened. */
  addSharedFiles(files: readonly SharedFile[]): void {
    // Register only the files written by the user who shared the run. Their paths are bare file names. Built-in files
    // already ship with the extension.
    const own = files.filter(({ file }) => /^[^/\\]+\.ts$/.test(file));
    for (const { file, code } of own) this.#generated.set(documentPath(file), code[displayLanguage()]);
  }

  /**
   * Opens a preview of the lab's guide in the current language.
   * @param heading the section to scroll to; the Markdown preview finds only ASCII headings
   */
  async showGuide(lab: LabInfo, heading = ''): Promise<void> {
    const name = displayLanguage() === 'zh-cn' ? 'guide.zh-cn.md' : 'guide.md';
    const guide = documentUri(lab.folder === undefined ? `${lab.id}/${name}` : join(lab.folder, name));
    await showPage(guide.with({ fragment: heading.toLowerCase().replace(/,? /g, '-') }));
  }

  /** Opens a preview of generated Markdown, replacing any earlier document with the same `name`. */
  async showMarkdown(name: string, markdown: string): Promise<void> {
    const uri = uriOf(`/${name}`);
    this.#generated.set(uri.path, markdown);
    this.#changed.fire(uri);
    await showPage(uri);
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  #show(uri: vscode.Uri, options: vscode.TextDocumentShowOptions): Thenable<vscode.TextEditor> {
    return vscode.window.showTextDocument(uri, {
      viewColumn: vscode.ViewColumn.One,
      // Reuse the preview tab, so that switching clients does not accumulate tabs.
      preview: true,
      ...options,
    });
  }
}

/**
 * Resolves a source path from a history. Histories are untrusted, so an absolute path must refer to the learner's file
 * or a workspace file.
 */
function uriOfLine(file: string, mine: string | null): vscode.Uri {
  if (!isAbsolute(file)) return uriOf(documentPath(file));
  const uri = vscode.Uri.file(resolve(file));
  const own = mine !== null && uri.toString() === vscode.Uri.file(mine).toString();
  if (!own && !vscode.workspace.getWorkspaceFolder(uri)) throw unknownFile(file);
  return uri;
}

/**
 * Returns a read-only document URI for a built-in lab's file, or a file URI for a workspace lab's file.
 * @param file the path listed in the catalog
 */
export function documentUri(file: string): vscode.Uri {
  return isAbsolute(file) ? vscode.Uri.file(file) : uriOf(documentPath(file));
}

function uriOf(path: string): vscode.Uri {
  return vscode.Uri.from({ scheme, path });
}

async function showPage(uri: vscode.Uri): Promise<void> {
  // The preview opens in the focused editor group, where it could cover the panel.
  await vscode.commands.executeCommand('workbench.action.focusFirstEditorGroup');
  await vscode.commands.executeCommand('markdown.showPreview', uri);
}
