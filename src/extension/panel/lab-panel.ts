/** The lab panel, a single webview per window that opens beside the code. It receives updates only while visible. */
import * as vscode from 'vscode';
import type { SourceLine } from '../../common/protocol/history.ts';
import type {
  FromPanel,
  Interview,
  LatestViewData,
  ScrollTarget,
  ToPanel,
  ViewData,
} from '../../common/protocol/panel-messages.ts';
import type { RunSelection, View, ViewMessage } from '../../common/protocol/panel-state.ts';
import type { PracticePage } from '../../common/protocol/practice.ts';
import { panelType } from '../manifest-ids.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { WebviewPage } from './webview-page.ts';

const drawTimeoutMs = 5_000;

type Replay = { readonly file: string; readonly view: View };

export class LabPanel implements vscode.WebviewPanelSerializer {
  readonly #messages = new vscode.EventEmitter<FromPanel>();
  /** Fires for each valid message from the page. A 'ready' message requests a snapshot. */
  readonly onMessage: vscode.Event<FromPanel> = this.#messages.event;
  readonly #changed = new vscode.EventEmitter<void>();
  /** Fires when the replay or the data that accompanies the view changes. */
  readonly onChange: vscode.Event<void> = this.#changed.event;
  readonly page: WebviewPage;
  /** Whether the page has received a snapshot, which it needs before it can apply incremental changes. */
  #hasSnapshot = false;
  /** A saved run that is displayed instead of the current lab. */
  #replay: Replay | undefined;
  #kept: LatestViewData = {};
  /** A scroll request that is waiting for the page to load. */
  #pendingScroll: ScrollTarget | undefined;

  constructor(extension: vscode.Uri) {
    this.page = new WebviewPage({
      extension,
      viewType: panelType,
      bundle: 'panel',
      title: () => 'Distributed Lab',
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

  /** Sends the display language to the page. */
  sendLanguage(): void {
    this.#post({ type: 'hello', language: displayLanguage() });
  }

  /** Adopts the panel that VS Code restored after a window reload. */
  async deserializeWebviewPanel(panel: vscode.WebviewPanel): Promise<void> {
    this.page.restore(panel);
  }

  /** The saved run being replayed, or undefined while the panel shows the current lab. */
  get replayed(): Replay | undefined {
    return this.#replay;
  }

  /** Shows a saved run until {@link endReplay} is called. */
  replay(file: string, view: View): void {
    this.#replay = { file, view };
    this.#changed.fire();
    if (this.page.listening) this.#postReplay(view);
  }

  /** Switches back to the current lab, starting with the next snapshot. */
  endReplay(): void {
    this.#replay = undefined;
    this.#changed.fire();
  }

  /**
   * Forwards a message from the lab process to the page. Messages are dropped while the page is hidden. The page
   * requests a new snapshot when it becomes visible again.
   */
  update(message: ViewMessage): void {
    if (!this.page.listening || this.#replay) return;
    this.#postView(message);
  }

  /** Sends the selection. A page that has no snapshot yet receives the selection in its first snapshot. */
  choose(chosen: RunSelection): void {
    if (this.#inSync && !this.#replay) this.#post({ type: 'chosen', chosen });
  }

  /** Moves the playhead to a source line's operations, if the displayed run has any. */
  reveal(line: SourceLine): void {
    if (this.#inSync) this.#post({ type: 'reveal', line });
  }

  get interview(): Interview | null {
    return this.#kept.interview?.interview ?? null;
  }

  /** Null closes the card. */
  setInterview(interview: Interview | null): void {
    this.send({ type: 'interview', interview });
  }

  /** The latest page of a code review or an incident. */
  get practice(): PracticePage | undefined {
    return this.#kept.practice?.practice;
  }

  /** Scrolls a part of the page into view, as soon as the page has loaded. */
  scrollTo(target: ScrollTarget): void {
    this.#pendingScroll = this.page.listening ? undefined : target;
    if (this.page.listening) this.#post({ type: 'scroll', target });
  }

  /** Sends data that accompanies the view, now and whenever the page loads again. Past runs need a snapshot first. */
  send(message: ViewData | Extract<ToPanel, { type: 'past' }>): void {
    if (message.type !== 'past') this.#kept = { ...this.#kept, [message.type]: message };
    if (this.page.listening) this.#post(message);
    this.#changed.fire();
  }

  async #check(message: unknown): Promise<void> {
    // Imported here so that activation does not build the message schemas.
    const { readFromPanel } = await import('../processes/message-validation.ts');
    const read = readFromPanel(message);
    if (!read) return;
    if (read.type === 'ready') {
      this.#hasSnapshot = false;
      this.page.markReady();
      this.sendLanguage();
      for (const kept of Object.values(this.#kept)) this.#post(kept);
      if (this.#pendingScroll) this.scrollTo(this.#pendingScroll);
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
