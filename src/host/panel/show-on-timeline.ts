/** From a line of the code to its operations on the timeline: by a click on the line, or by a command. */
import { posix } from 'node:path';
import * as vscode from 'vscode';
import { mine } from '../../protocol/catalogue.ts';
import type { SourceLine } from '../../protocol/history.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { scheme } from '../manifest-ids.ts';
import type { LabPanel } from './lab-panel.ts';

/** Leads from the learner's file, and from the labs' own code, to the panel. */
export class ShowOnTimeline implements vscode.Disposable {
  readonly #session: WindowSession;
  readonly #panel: LabPanel;
  readonly #disposables: vscode.Disposable;
  /** The run whose code has been edited since: its lines are no longer those of the editor. */
  #outdated: string | undefined;

  constructor(session: WindowSession, panel: LabPanel) {
    this.#session = session;
    this.#panel = panel;
    this.#disposables = vscode.Disposable.from(
      vscode.window.onDidChangeTextEditorSelection((change) => this.#clicked(change)),
      vscode.workspace.onDidChangeTextDocument(({ document, contentChanges }) => {
        if (contentChanges.length > 0 && this.#isMine(document.uri)) this.#outdated = session.header?.run;
      }),
    );
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  /** Shows the operations of the cursor's line. */
  async show(): Promise<void> {
    const editor = vscode.window.activeTextEditor;
    const line = editor && this.#lineAt(editor);
    if (!line) {
      void vscode.window.showInformationMessage(
        vscode.l10n.t('This is not the code of the latest run. Run a scene on it first.'),
      );
      return;
    }
    this.#panel.page.show();
    await this.#panel.drawn();
    this.#panel.reveal(line);
  }

  /** The person's clicks are followed while the panel is seen and the run has ended; not the cursor of one who types. */
  #clicked({ textEditor, selections, kind }: vscode.TextEditorSelectionChangeEvent): void {
    const clicked = kind === vscode.TextEditorSelectionChangeKind.Mouse && selections.length === 1;
    if (!clicked || !selections[0]?.isEmpty || !this.#panel.page.visible || !this.#session.verdict) return;
    const line = this.#lineAt(textEditor);
    if (line) this.#panel.reveal(line);
  }

  /** The cursor's line, as a history names it; nothing where the file is none that clients of the latest run can have run. */
  #lineAt({ document, selection }: vscode.TextEditor): SourceLine | undefined {
    const { header, state } = this.#session;
    const { uri } = document;
    const line = selection.active.line + 1;
    if (!header || header.run === this.#outdated) return undefined;
    if (uri.scheme === scheme) return { file: posix.relative('/labs', uri.path), line };
    if (header.client !== mine || !state.mine || !this.#isMine(uri)) return undefined;
    return { file: state.mine.replaceAll('\\', '/'), line };
  }

  #isMine(uri: vscode.Uri): boolean {
    const own = this.#session.state.mine;
    return own !== null && vscode.Uri.file(own).toString() === uri.toString();
  }
}
