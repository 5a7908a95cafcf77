/** The panel: one webview a window, beside the code, fed while it is seen. */
import { randomBytes } from 'node:crypto';
import * as vscode from 'vscode';
import type { SourceLine } from '../protocol/history.ts';
import type { FromPanel, ToPanel } from '../protocol/panel.ts';
import type { Chosen, View, ViewMessage } from '../protocol/view.ts';
import { panelType } from './ids.ts';
import { languageNow } from './language.ts';
import { panelHtml } from './panel-html.ts';

/** A browser gives up what it loads when a network comes or goes, as with each container; VS Code leaves the panel empty then. */
const losesPages = (): boolean => vscode.env.uiKind === vscode.UIKind.Web;
/** How long a page may take before it counts as lost, ms; each time twice as long, since the machine may be slow. */
const patience = 30_000;
/** How long services wait for the page at the most, ms. */
const ahead = 5_000;
/** How often a lost page is opened anew. */
const mostLosses = 3;

export class Panel implements vscode.WebviewPanelSerializer {
  readonly #extension: vscode.Uri;
  readonly #messages = new vscode.EventEmitter<FromPanel>();
  /** Each message of the page that is in the protocol; 'ready' asks for a snapshot. */
  readonly onMessage: vscode.Event<FromPanel> = this.#messages.event;
  #panel: vscode.WebviewPanel | undefined;
  /** What the page has: nothing yet, its script, or also a snapshot that batches can build on. */
  #page: 'blank' | 'ready' | 'in step' = 'blank';
  /** Called with each step that the page makes. */
  readonly #waiting = new Set<() => void>();
  /** How often in a row the page was lost. */
  #losses = 0;
  /** A run from a file, in sight instead of the lab. */
  #replay: View | undefined;

  constructor(extension: vscode.Uri) {
    this.#extension = extension;
  }

  /** Whether the person can see it. */
  get visible(): boolean {
    return this.#panel?.visible ?? false;
  }

  /** Shows it beside the first column, where the code is, without taking the focus. One that is seen stays where it is. */
  show(): void {
    if (this.#panel) {
      const hidden = !this.#panel.visible;
      // In the code's own column it would cover the code again.
      const column = this.#panel.viewColumn === vscode.ViewColumn.One ? vscode.ViewColumn.Two : undefined;
      if (hidden) this.#panel.reveal(column, true);
      return;
    }
    this.#create(vscode.ViewColumn.Two);
  }

  /** Resolves when the page can show what happens, and in any case after `limit` ms. */
  drawn(limit: number): Promise<void> {
    return this.#until(() => this.#page === 'in step', limit);
  }

  /** Resolves once no container that starts can cost the page any more, and in any case after a few seconds. */
  async loaded(): Promise<void> {
    if (losesPages()) await this.#until(() => this.#page !== 'blank', ahead);
  }

  async #until(isSo: () => boolean, limit: number): Promise<void> {
    if (!this.visible || isSo()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, limit);
    const look = (): void => {
      if (isSo()) resolve();
    };
    this.#waiting.add(look);
    await promise;
    clearTimeout(timer);
    this.#waiting.delete(look);
  }

  /** Tells the page in which language it speaks. */
  speak(): void {
    this.#post({ type: 'hello', language: languageNow() });
  }

  /** Takes over the panel that a reloaded window has kept. */
  async deserializeWebviewPanel(panel: vscode.WebviewPanel): Promise<void> {
    this.#panel?.dispose();
    this.#adopt(panel);
  }

  /** What is replayed from a file; nothing while the panel shows the lab. */
  get replayed(): View | undefined {
    return this.#replay;
  }

  /** Shows a run from a file, until {@link endReplay}. */
  replay(view: View): void {
    this.#replay = view;
    if (this.visible && this.#page !== 'blank') this.#postReplay(view);
  }

  /** From now on the lab is shown again, beginning with the next snapshot. */
  endReplay(): void {
    this.#replay = undefined;
  }

  /** Passes a message of the lab process on; a hidden page gets none, it asks for a snapshot when it is back. */
  update(message: ViewMessage): void {
    if (!this.visible || this.#page === 'blank' || this.#replay) return;
    this.#postView(message);
  }

  /** Shows what is chosen; a page without a snapshot gets it with that. */
  choose(chosen: Chosen): void {
    if (this.visible && this.#page === 'in step' && !this.#replay) this.#post({ type: 'chosen', chosen });
  }

  /** Moves the playhead to what a line of the code did, if it did anything in the run that is shown. */
  reveal(line: SourceLine): void {
    if (this.visible && this.#page === 'in step') this.#post({ type: 'reveal', line });
  }

  /** Shows how far the learner has come, or earlier runs; a page that is not drawn yet asks when it is. */
  tell(message: Extract<ToPanel, { type: 'exercise' | 'past' }>): void {
    if (this.visible && this.#page !== 'blank') this.#post(message);
  }

  #create(viewColumn: vscode.ViewColumn): void {
    const place = { viewColumn, preserveFocus: true };
    this.#adopt(vscode.window.createWebviewPanel(panelType, vscode.l10n.t('Distributed Lab'), place));
  }

  /** Opens the panel anew when its page does not come. */
  async #mend(panel: vscode.WebviewPanel): Promise<void> {
    if (!losesPages() || this.#losses === mostLosses) return;
    await this.#until(() => this.#page !== 'blank', patience * 2 ** this.#losses);
    if (this.#panel !== panel || !panel.visible || this.#page !== 'blank') return;
    this.#losses++;
    const column = panel.viewColumn ?? vscode.ViewColumn.Two;
    panel.dispose();
    this.#create(column);
  }

  #reach(page: 'ready' | 'in step'): void {
    this.#page = page;
    this.#losses = 0;
    for (const look of this.#waiting) look();
  }

  #adopt(panel: vscode.WebviewPanel): void {
    this.#panel = panel;
    this.#page = 'blank';
    const folder = vscode.Uri.joinPath(this.#extension, 'dist', 'webview');
    const { webview } = panel;
    const source = (name: string): string => webview.asWebviewUri(vscode.Uri.joinPath(folder, name)).toString();
    webview.options = { enableScripts: true, localResourceRoots: [folder] };
    panel.iconPath = new vscode.ThemeIcon('beaker');
    panel.onDidChangeViewState(() => {
      if (!panel.visible) this.#page = 'blank';
      else if (this.#page === 'blank') void this.#mend(panel);
    });
    panel.onDidDispose(() => {
      if (this.#panel === panel) this.#panel = undefined;
    });
    webview.onDidReceiveMessage((message) => this.#check(panel, message));
    webview.html = panelHtml({
      cspSource: webview.cspSource,
      nonce: randomBytes(18).toString('base64'),
      script: source('panel.js'),
      style: source('panel.css'),
      language: languageNow(),
      title: panel.title,
    });
    void this.#mend(panel);
  }

  async #check(panel: vscode.WebviewPanel, message: unknown): Promise<void> {
    // Imported here so that activation does not load valibot.
    const { readFromPanel } = await import('./checks.ts');
    const read = readFromPanel(message);
    if (!read || this.#panel !== panel) return;
    if (read.type === 'ready') {
      this.#reach('ready');
      this.speak();
      if (this.#replay) return this.#postReplay(this.#replay);
    }
    this.#messages.fire(read);
  }

  #postReplay(view: View): void {
    this.#postView({ type: 'snapshot', seq: 0, now: -1, view });
  }

  #postView(message: ViewMessage): void {
    if (message.type === 'snapshot') this.#reach('in step');
    if (this.#page === 'in step') this.#post({ type: 'view', message });
  }

  #post(message: ToPanel): void {
    void this.#panel?.webview.postMessage(message);
  }
}
