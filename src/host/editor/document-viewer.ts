/** The code and the guides of the labs in the editor: always in the first column, so that the panel beside stays in sight. */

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
  /** Documents made on the spot, by path. */
  readonly #made = new Map<string, string>();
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
    return this.#made.get(uri.path) ?? readDocument(this.#dist, uri.path, displayLanguage());
  }

  /** Shows the code that a lab's client runs; the focus stays where it is. Nothing happens for a client that the lab does not have. */
  async showClient(lab: LabInfo, client: string): Promise<void> {
    const file = codeChoices(lab).find(({ id }) => id === client)?.file;
    if (file) await this.#show(documentUri(file), { preserveFocus: true });
  }

  /** Shows a file of the learner's, to stay; the focus stays where it is. */
  async showFile(uri: vscode.Uri): Promise<void> {
    await this.#show(uri, { preserveFocus: true, preview: false });
  }

  /**
   * Shows a line and marks it until the cursor goes elsewhere.
   * @param mine the learner's own file, an absolute path
   * @throws HumanError 'unknown-file' when it is neither in the labs' code, nor the learner's file, nor in the workspace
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

  /** Has the code that came with a run from elsewhere, for the lines that name it. */
  addSharedFiles(files: readonly SharedFile[]): void {
    // Ours are in the package; a person's own have no folder there.
    const own = files.filter(({ file }) => /^[^/\\]+\.ts$/.test(file));
    for (const { file, code } of own) this.#made.set(documentPath(file), code[displayLanguage()]);
  }

  /**
   * Shows a lab's guide as a page, in the current language.
   * @param heading the section to scroll to; the Markdown preview finds only ASCII headings
   */
  async showGuide(lab: LabInfo, heading = ''): Promise<void> {
    const name = displayLanguage() === 'zh-cn' ? 'guide.zh-cn.md' : 'guide.md';
    const guide = documentUri(lab.folder === undefined ? `${lab.id}/${name}` : join(lab.folder, name));
    await showPage(guide.with({ fragment: heading.toLowerCase().replace(/,? /g, '-') }));
  }

  /** Shows Markdown made on the spot as a page; the same `name` again replaces it. */
  async showMarkdown(name: string, markdown: string): Promise<void> {
    const uri = uriOf(`/${name}`);
    this.#made.set(uri.path, markdown);
    this.#changed.fire(uri);
    await showPage(uri);
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  #show(uri: vscode.Uri, options: vscode.TextDocumentShowOptions): Thenable<vscode.TextEditor> {
    return vscode.window.showTextDocument(uri, {
      viewColumn: vscode.ViewColumn.One,
      // A preview tab: the next client's code takes its place, they do not pile up.
      preview: true,
      ...options,
    });
  }
}

/** A line's file comes from a history, which anybody may have written: of the machine's files, only those that are the learner's. */
function uriOfLine(file: string, mine: string | null): vscode.Uri {
  if (!isAbsolute(file)) return uriOf(documentPath(file));
  const uri = vscode.Uri.file(resolve(file));
  const own = mine !== null && uri.toString() === vscode.Uri.file(mine).toString();
  if (!own && !vscode.workspace.getWorkspaceFolder(uri)) throw unknownFile(file);
  return uri;
}

/** A file of our labs as a read-only document; of a lab of the workspace, the file itself. @param file as the catalogue names it */
export function documentUri(file: string): vscode.Uri {
  return isAbsolute(file) ? vscode.Uri.file(file) : uriOf(documentPath(file));
}

function uriOf(path: string): vscode.Uri {
  return vscode.Uri.from({ scheme, path });
}

async function showPage(uri: vscode.Uri): Promise<void> {
  // The preview opens where the focus is; over the panel it would be in the way.
  await vscode.commands.executeCommand('workbench.action.focusFirstEditorGroup');
  await vscode.commands.executeCommand('markdown.showPreview', uri);
}
