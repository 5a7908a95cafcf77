/** The panel: one webview a window, beside the code, fed while it is seen. */
import * as vscode from 'vscode';
import type { SourceLine } from '../../protocol/history.ts';
import type { FromPanel, ToPanel } from '../../protocol/panel-messages.ts';
import type { RunSelection, View, ViewMessage } from '../../protocol/panel-state.ts';
import { panelType } from '../manifest-ids.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { WebviewPage } from './webview-page.ts';

const drawTimeoutMs = 5_000;

type Replay = { readonly file: string; readonly view: View };

export class LabPanel implements vscode.WebviewPanelSerializer {
  readonly #messages = new vscode.EventEmitter<FromPanel>();
  /** Each message of the page that is in the protocol; 'ready' asks for a snapshot. */
  readonly onMessage: vscode.Event<FromPanel> = this.#messages.event;
  readonly page: WebviewPage;
  /** Whether the page has a snapshot that batches can build on. */
  #hasSnapshot = false;
  /** A run from a file, in sight instead of the lab. */
  #replay: Replay | undefined;

  constructor(extension: vscode.Uri) {
    this.page = new WebviewPage({
      extension,
      viewType: panelType,
      bundle: 'panel',
      title: () => vscode.l10n.t('Distributed Lab'),
      onMessage: (message) => void this.#check(message),
    });
  }

  get #inSync(): boolean {
    return this.page.listening && this.#hasSnapshot;
  }

  /** Resolves when the page can display a run, or after a timeout. */
  drawn(): Promise<void> {
    return this.page.until(() => this.#inSync, drawTimeoutMs);
  }

  /** Tells the page in which language it speaks. */
  sendLanguage(): void {
    this.#post({ type: 'hello', language: displayLanguage() });
  }

  /** Takes over the panel that a reloaded window has kept. */
  async deserializeWebviewPanel(panel: vscode.WebviewPanel): Promise<void> {
    this.page.restore(panel);
  }

  /** What is replayed from a file; nothing while the panel shows the lab. */
  get replayed(): Replay | undefined {
    return this.#replay;
  }

  /** Shows a run from a file, until {@link endReplay}. */
  replay(file: string, view: View): void {
    this.#replay = { file, view };
    if (this.page.listening) this.#postReplay(view);
  }

  /** From now on the lab is shown again, beginning with the next snapshot. */
  endReplay(): void {
    this.#replay = undefined;
  }

  /** Passes a message of the lab process on; a hidden page gets none, it asks for a snapshot when it is back. */
  update(message: ViewMessage): void {
    if (!this.page.listening || this.#replay) return;
    this.#postView(message);
  }

  /** Shows what is chosen; a page without a snapshot gets it with that. */
  choose(chosen: RunSelection): void {
    if (this.#inSync && !this.#replay) this.#post({ type: 'chosen', chosen });
  }

  /** Moves the playhead to what a line of the code did, if it did anything in the run that is shown. */
  reveal(line: SourceLine): void {
    if (this.#inSync) this.#post({ type: 'reveal', line });
  }

  /** Shows how far the learner has come, or earlier runs; a page that is not drawn yet asks when it is. */
  send(message: Extract<ToPanel, { type: 'exercise' | 'past' }>): void {
    if (this.page.listening) this.#post(message);
  }

  async #check(message: unknown): Promise<void> {
    // Imported here so that activation does not load valibot.
    const { readFromPanel } = await import('../processes/message-validation.ts');
    const read = readFromPanel(message);
    if (!read) return;
    if (read.type === 'ready') {
      this.#hasSnapshot = false;
      this.page.markReady();
      this.sendLanguage();
      if (this.#replay) return this.#postReplay(this.#replay.view);
    }
    this.#messages.fire(read);
  }

  #postReplay(view: View): void {
    this.#postView({ type: 'snapshot', seq: 0, now: -1, view });
  }

  #postView(message: ViewMessage): void {
    if (message.type === 'snapshot') {
      this.#hasSnapshot = true;
      this.page.markReady();
    }
    if (this.#hasSnapshot) this.#post({ type: 'view', message });
  }

  #post(message: ToPanel): void {
    void this.page.post(message);
  }
}
