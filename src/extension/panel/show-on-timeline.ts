/** Reveals a source line's operations on the timeline when the user clicks the line or runs Show on Timeline. */
import { posix } from 'node:path';
import * as vscode from 'vscode';
import { mine } from '../../common/protocol/client-ids.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { scheme } from '../manifest-ids.ts';
import { localize } from '../ui/notifications.ts';
import type { LabPanel } from './lab-panel.ts';

/** Handles navigation from source code to the timeline. It supports both the learner's file and built-in lab code. */
export class ShowOnTimeline implements vscode.Disposable {
  readonly #session: WindowSession;
  readonly #panel: LabPanel;
  readonly #disposables: vscode.Disposable;
  /** The ID of a run whose code has since been edited, so its line numbers no longer match the editor. */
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

  /** Shows the operations for the line at the cursor. */
  async show(): Promise<void> {
    const editor = vscode.window.activeTextEditor;
    const line = editor && this.#lineAt(editor);
    if (!line) {
      void vscode.window.showInformationMessage(
        localize(
          'The latest run did not use this code. Run a scene with it first.',
          '这不是最近一次运行的代码。请先用它运行一个场景。',
        ),
      );
      return;
    }
    this.#panel.page.show();
    await this.#panel.drawn();
    this.#panel.reveal(line);
  }

  /**
   * Handles mouse clicks while the panel is visible and the run has finished. Ignores cursor movement from the
   * keyboard.
   */
  #clicked({ textEditor, selections, kind }: vscode.TextEditorSelectionChangeEvent): void {
    const clicked = kind === vscode.TextEditorSelectionChangeKind.Mouse && selections.length === 1;
    if (!clicked || !selections[0]?.isEmpty || !this.#panel.page.visible || !this.#session.verdict) return;
    const line = this.#lineAt(textEditor);
    if (line) this.#panel.reveal(line);
  }

  /** Returns the cursor position as a `SourceLine`. Returns undefined if the file cannot be part of the latest run. */
  #lineAt({ document, selection }: vscode.TextEditor): SourceLine | undefined {
    const { header, state } = this.#session;
    const { uri } = document;
    const line = selection.active.line + 1;
    if (!header || header.run === this.#outdated) return undefined;
    if (uri.scheme === scheme) return { file: posix.relative('/labs', uri.path), line };
    if (header.client !== mine || !state.mine || !this.#isMine(uri)) return undefined;
    return { file: state.mine, line };
  }

  #isMine(uri: vscode.Uri): boolean {
    const own = this.#session.state.mine;
    return own !== null && vscode.Uri.file(own).toString() === uri.toString();
  }
}
