/** The webview of one Inspector session. A page that is hidden or falls behind skips batches and then gets the history again. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { type FromInspectorPanel, fromInspectorPanel, type ToInspectorPanel } from '../../protocol/inspector/panel.ts';
import type { EventBatch } from '../../protocol/inspector/process.ts';
import { text } from '../../protocol/text.ts';
import { inspectorPanelTypes } from '../ids.ts';
import { languageNow } from '../language.ts';
import { say } from '../messages.ts';
import { WebviewPage } from '../webview-page.ts';
import type { InspectorSession } from './session.ts';

export type PanelRequest = Exclude<FromInspectorPanel, { type: 'ready' }>;

const titles = {
  sandbox: text('Inspector', '检查器'),
  attach: text('Inspector (read-only)', '检查器（只读）'),
} as const;
/** About three seconds of batches. */
const maxUndelivered = 200;
/** A long history is sent in parts, because serializing it at once would block the extension host. */
const eventsPerMessage = 4_000;

export class InspectorPanel {
  readonly page: WebviewPage;
  readonly #session: InspectorSession;
  #outbox: ToInspectorPanel[] = [];
  #undelivered = 0;
  #needsHistory = true;
  #nextSend: NodeJS.Immediate | undefined;

  constructor(extension: vscode.Uri, session: InspectorSession, onRequest: (request: PanelRequest) => void) {
    this.#session = session;
    this.page = new WebviewPage({
      extension,
      viewType: inspectorPanelTypes[session.mode],
      bundle: 'inspector',
      title: () => say(titles[session.mode]),
      icon: vscode.Uri.joinPath(extension, 'media', 'icon.png'),
      retainContextWhenHidden: true,
      onVisible: () => this.refresh(),
      onMessage: (raw) => {
        const parsed = v.safeParse(fromInspectorPanel, raw);
        if (!parsed.success) return;
        if (parsed.output.type !== 'ready') return onRequest(parsed.output);
        this.page.markReady();
        this.#needsHistory = true;
        this.refresh();
      },
    });
    session.on('status', () => this.refresh());
    session.on('batch', (batch) => this.#add(batch));
  }

  /** Brings the language, the status and the events up to date. */
  refresh(): void {
    this.page.updateTitle();
    if (!this.page.listening) return;
    this.#post({ type: 'hello', language: languageNow() });
    this.#post({ type: 'status', status: this.#session.status });
  }

  #add({ reset, now, events }: EventBatch): void {
    const behind = this.#undelivered + this.#outbox.length > maxUndelivered;
    this.#needsHistory ||= reset !== undefined || behind || !this.page.listening;
    if (!this.#needsHistory) this.#outbox.push({ type: 'events', now, events });
    this.#send();
  }

  #send(): void {
    if (!this.page.listening) return;
    if (this.#needsHistory) {
      if (this.#undelivered > 0) return;
      this.#needsHistory = false;
      this.#outbox = this.#historyMessages();
    }
    const message = this.#outbox.shift();
    if (message) this.#post(message);
    clearImmediate(this.#nextSend);
    if (this.#outbox.length > 0) this.#nextSend = setImmediate(() => this.#send());
  }

  #historyMessages(): ToInspectorPanel[] {
    const history = this.#session.history();
    if (!history) return [];
    const { now, events } = history;
    const inspection = { ...history, events: events.slice(0, eventsPerMessage) };
    const messages: ToInspectorPanel[] = [{ type: 'inspection', inspection }];
    for (let from = eventsPerMessage; from < events.length; from += eventsPerMessage) {
      messages.push({ type: 'events', now, events: events.slice(from, from + eventsPerMessage) });
    }
    return messages;
  }

  #post(message: ToInspectorPanel): void {
    this.#undelivered++;
    void this.page.post(message).finally(() => {
      this.#undelivered--;
      this.#send();
    });
  }
}
