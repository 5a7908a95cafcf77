/** Creates a webview beside the code, restores it after a reload, and reopens it if the page fails to load. */
import { randomBytes } from 'node:crypto';
import * as vscode from 'vscode';
import { within } from '../../common/platform/timeouts.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { panelHtml } from './webview-html.ts';

/**
 * Returns whether VS Code is running in a browser, where an aborted page load can leave the webview blank. Browsers
 * abort page loads when a network interface is added or removed. That happens whenever a container starts or stops.
 */
const losesPages = (): boolean => vscode.env.uiKind === vscode.UIKind.Web;
/** The initial page load timeout. The timeout doubles on each retry to accommodate slow machines. */
const loadTimeoutMs = 30_000;
/** The maximum time that server startup waits for the page to load. */
const headStartMs = 5_000;
const maxReopenings = 3;

export interface PageOptions {
  readonly extension: vscode.Uri;
  readonly viewType: string;
  /** The name of the script and style sheet in dist/webview. */
  readonly bundle: string;
  readonly title: () => string;
  readonly retainContextWhenHidden?: boolean;
  /** Receives unvalidated messages. */
  readonly onMessage: (message: unknown) => void;
  readonly onVisible?: () => void;
  readonly onClose?: () => void;
}

export class WebviewPage {
  readonly #options: PageOptions;
  readonly #waiting = new Set<() => void>();
  #panel: vscode.WebviewPanel | undefined;
  #ready = false;
  #reopenings = 0;
  #openedAlone = false;
  #moving = false;

  constructor(options: PageOptions) {
    this.#options = options;
  }

  get visible(): boolean {
    return this.#panel?.visible ?? false;
  }

  /** Whether the page is visible and its script is running. */
  get listening(): boolean {
    return this.visible && this.#ready;
  }

  /** Shows the page beside the first column without taking the focus. A visible page stays where it is. */
  show(): void {
    if (!this.#panel) {
      this.#create(vscode.ViewColumn.Two);
    } else if (!this.#panel.visible) {
      // Keep the page out of the first column, where it would cover the code.
      this.#panel.reveal(this.#panel.viewColumn === vscode.ViewColumn.One ? vscode.ViewColumn.Two : undefined, true);
    }
  }

  close(): void {
    this.#panel?.dispose();
  }

  /** Gives the page the keyboard focus. */
  focus(): void {
    this.#panel?.reveal();
  }

  /** Moves the page out of the first editor column so that opening a source file does not hide the page. */
  moveAside(): void {
    this.#openedAlone = false;
    if (this.#moving || this.#panel?.viewColumn !== vscode.ViewColumn.One) return;
    this.#moving = true;
    this.#panel.reveal(vscode.ViewColumn.Two);
  }

  /** Activates the first column if the page is active, so that the next opened file does not cover the page. */
  async releaseFocus(): Promise<void> {
    if (!this.#panel?.active || this.#panel.viewColumn === vscode.ViewColumn.One) return;
    await vscode.commands.executeCommand('workbench.action.focusFirstEditorGroup');
  }

  /**
   * Whether the page was opened in a window with no other tabs. In that case, VS Code always places it in the first
   * column.
   */
  get openedAlone(): boolean {
    return this.#openedAlone;
  }

  /** Adopts the panel that VS Code restored after a window reload. */
  restore(panel: vscode.WebviewPanel): void {
    this.#panel?.dispose();
    this.#adopt(panel);
  }

  /** Records that the page's script is running, and checks the conditions passed to {@link until}. */
  markReady(): void {
    this.#ready = true;
    this.#reopenings = 0;
    for (const check of this.#waiting) check();
  }

  /** Waits up to a few seconds for the page to load. */
  async loaded(): Promise<void> {
    await this.until(() => this.#ready, headStartMs);
  }

  /** Resolves when the condition is true or the timeout expires, or immediately if the page is hidden. */
  async until(condition: () => boolean, timeoutMs: number): Promise<void> {
    if (!this.visible || condition()) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = (): void => {
      if (condition()) resolve();
    };
    this.#waiting.add(check);
    await within(timeoutMs, promise).catch(() => {});
    this.#waiting.delete(check);
  }

  updateTitle(): void {
    if (this.#panel) this.#panel.title = this.#options.title();
  }

  /** Sends a message to the page. Resolves when the message has been delivered or the page has closed. */
  async post(message: unknown): Promise<void> {
    await this.#panel?.webview.postMessage(message).then(undefined, () => {});
  }

  #create(viewColumn: vscode.ViewColumn): void {
    const { viewType, title, retainContextWhenHidden = false } = this.#options;
    const tabs = vscode.window.tabGroups.all.flatMap((group) => group.tabs);
    this.#openedAlone = tabs.length === 0;
    // After a reload, VS Code restores a hidden tab only when the user selects it. The new page replaces that tab.
    const unrestored = tabs.filter(
      ({ input, isActive }) =>
        !isActive && input instanceof vscode.TabInputWebview && input.viewType.endsWith(viewType),
    );
    if (unrestored.length > 0) vscode.window.tabGroups.close(unrestored, true).then(undefined, () => {});
    const position = { viewColumn, preserveFocus: true };
    this.#adopt(vscode.window.createWebviewPanel(viewType, title(), position, { retainContextWhenHidden }));
  }

  /**
   * Keeps the tab open after a move. VS Code turns a moved tab into a preview tab, so opening another file would
   * otherwise replace it.
   */
  async #finishMove(): Promise<void> {
    this.#moving = false;
    await vscode.commands.executeCommand('workbench.action.keepEditor');
    await this.releaseFocus();
  }

  async #reopenIfLost(panel: vscode.WebviewPanel): Promise<void> {
    if (!losesPages() || this.#reopenings === maxReopenings) return;
    await this.until(() => this.#ready, loadTimeoutMs * 2 ** this.#reopenings);
    if (this.#panel !== panel || !panel.visible || this.#ready) return;
    this.#reopenings++;
    const column = panel.viewColumn ?? vscode.ViewColumn.Two;
    panel.dispose();
    this.#create(column);
  }

  #adopt(panel: vscode.WebviewPanel): void {
    const { extension, bundle, retainContextWhenHidden, onMessage, onVisible } = this.#options;
    this.#panel = panel;
    this.#ready = false;
    this.#moving = false;
    const folder = vscode.Uri.joinPath(extension, 'dist', 'webview');
    const { webview } = panel;
    const source = (name: string): string => webview.asWebviewUri(vscode.Uri.joinPath(folder, name)).toString();
    webview.options = { enableScripts: true, localResourceRoots: [folder] };
    panel.iconPath = vscode.Uri.joinPath(extension, 'media', 'icon.png');
    panel.onDidChangeViewState(() => {
      if (this.#moving && panel.active && panel.viewColumn !== vscode.ViewColumn.One) void this.#finishMove();
      if (!panel.visible) this.#ready &&= retainContextWhenHidden === true;
      else if (this.#ready) onVisible?.();
      else void this.#reopenIfLost(panel);
    });
    panel.onDidDispose(() => {
      if (this.#panel === panel) this.#panel = undefined;
      this.#options.onClose?.();
    });
    webview.onDidReceiveMessage((message) => {
      if (this.#panel === panel) onMessage(message);
    });
    webview.html = panelHtml({
      cspSource: webview.cspSource,
      nonce: randomBytes(18).toString('base64'),
      script: source(`${bundle}.js`),
      style: source(`${bundle}.css`),
      language: displayLanguage(),
      title: panel.title,
    });
    void this.#reopenIfLost(panel);
  }
}
