/** Attaches the Inspector to the user's own servers, and detaches it. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { HumanError } from '../../common/protocol/errors.ts';
import { parseServerUrl, withoutPassword, withPassword } from '../../common/protocol/inspector/server-url.ts';
import { text } from '../../common/protocol/text.ts';
import { currentSettings } from '../settings/current-settings.ts';
import { localize } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import type { InspectorPanel } from './panel.ts';
import type { SavedServers } from './saved-servers.ts';
import { askForPassword, askForServer } from './server-prompts.ts';
import type { InspectorSession } from './session.ts';

export class AttachActions {
  readonly session: InspectorSession;
  readonly panel: InspectorPanel;
  readonly #saved: SavedServers;
  /** URLs without passwords, by server ID. */
  readonly #attached = new Map<string, string>();
  readonly #enqueue = serialQueue();
  #failedUrl = '';

  constructor(session: InspectorSession, panel: InspectorPanel, saved: SavedServers) {
    this.session = session;
    this.panel = panel;
    this.#saved = saved;
    session.on('status', () => {
      if (!session.live) this.#attached.clear();
    });
  }

  /** Prompts for a server URL and attaches the Inspector to that server. */
  async start(): Promise<void> {
    const url = await askForServer(this.#saved, this.#failedUrl);
    if (url === undefined) return;
    this.#failedUrl = withoutPassword(url);
    await this.#logIn(await this.#saved.complete(url));
  }

  /** Detaches from one server, or from all. */
  async stop(server?: string): Promise<void> {
    if (server !== undefined && !this.#attached.delete(server)) return;
    if (server === undefined || this.#attached.size === 0) await this.session.stop();
    else await this.session.ask({ method: 'detach', server });
  }

  /**
   * Connects to a server. If authentication fails, prompts for a password and retries until the login succeeds or the
   * user cancels.
   */
  async #logIn(url: string): Promise<void> {
    try {
      await this.#enqueue(() => this.#connect(url));
    } catch (error) {
      if (!(error instanceof HumanError && error.code === 'access-denied')) throw error;
      const tried = parseServerUrl(url);
      // ZooKeeper has no default user, so do not prompt for a password unless the URL includes a user name.
      if (tried.kind === 'zookeeper' && !tried.user) throw error;
      const password = await askForPassword(url, tried.password ? error.text : undefined);
      return password === undefined ? undefined : this.#logIn(withPassword(url, password));
    }
    this.#failedUrl = '';
    this.panel.page.show();
  }

  async #connect(url: string): Promise<void> {
    const { session } = this;
    const existing = session.servers.find(({ id }) => this.#attached.get(id) === withoutPassword(url));
    if (existing?.state === 'connected') return;
    const { address } = parseServerUrl(url);
    const request = { method: 'attach', url, patterns: currentSettings()['inspector'] } as const;
    // This server is attached but disconnected, possibly because its password has changed. Detach it before connecting
    // again.
    if (existing) await this.stop(existing.id);
    const title = localize(text(`Connecting to ${address}`, `正在连接 ${address}`));
    const server = await withProgress(title, vscode.ProgressLocation.Notification, (options) =>
      session.live ? session.ask(request, options) : session.start(request, options),
    );
    this.#attached.set(v.parse(v.string(), server), withoutPassword(url));
    await this.#saved.save(url);
  }
}
