/** Attaches the Inspector to the user's own servers, and detaches it. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { parseServerUrl, withoutPassword, withPassword } from '../../common/inspector/server-url.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { type ServerRecord, serverRecord } from '../../common/protocol/inspector/records.ts';
import { HumanError } from '../../common/text/errors.ts';
import { currentSettings } from '../settings/current-settings.ts';
import { localize } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import type { InspectorPanel } from './panel.ts';
import type { SavedServers } from './saved-servers.ts';
import { askForPassword, askForServer, askToFollow } from './server-prompts.ts';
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
    const server = await this.#logIn(await this.#saved.complete(url));
    if (!server) return;
    const password = parseServerUrl(url).primary?.password;
    if (password) await this.#saved.savePrimaryPassword(url, password);
    await this.#offer(server);
  }

  /** Offers to inspect the primaries that an attached server has discovered. */
  async follow(id: string): Promise<void> {
    const server = this.session.servers.find((one) => one.id === id);
    if (server) await this.#offer(server);
  }

  /** Detaches from all servers, or from one and the rest of its deployment. */
  async stop(id?: string): Promise<void> {
    const { servers } = this.session;
    const server = servers.find((one) => one.id === id)?.discoveredBy ?? id;
    if (server !== undefined && !this.#attached.delete(server)) return;
    if (server === undefined || servers.every((one) => (one.discoveredBy ?? one.id) === server))
      await this.session.stop();
    else await this.session.ask({ method: 'detach', server });
  }

  /** Consent covers the addresses in the prompt, even if more are discovered while it is open. */
  async #offer({ id, address, discovery }: ServerRecord): Promise<void> {
    const url = this.#attached.get(id);
    if (!url || !discovery || !(await askToFollow(address, discovery))) return;
    const addresses = discovery.nodes.map((node) => node.address);
    const title = localize('Connecting to the primaries', '正在连接主节点');
    let password = await this.#saved.primaryPassword(url);
    while (this.#attached.get(id) === url) {
      const request = { method: 'follow', server: id, addresses, password } as const;
      const result = await withProgress(title, vscode.ProgressLocation.Window, () => this.session.ask(request));
      const primaries = v.parse(v.array(serverRecord), result);
      if (primaries.some(({ state }) => state === 'connected'))
        return password ? this.#saved.savePrimaryPassword(url, password) : undefined;
      const denied = primaries.find(({ error }) => error?.code === 'access-denied');
      if (!denied || discovery.kind !== 'sentinel') return;
      password = await askForPassword(`${denied.label} (${denied.address})`, denied.error?.text);
      if (password === undefined) return;
    }
  }

  /**
   * Connects to a server. If authentication fails, prompts for a password and retries until the login succeeds or the
   * user cancels.
   */
  async #logIn(url: string): Promise<ServerRecord | undefined> {
    try {
      const server = await this.#enqueue(() => this.#connect(url));
      this.#failedUrl = '';
      this.panel.page.show();
      return server;
    } catch (error) {
      if (!(error instanceof HumanError && error.code === 'access-denied')) throw error;
      const tried = parseServerUrl(url);
      // ZooKeeper has no default user, so do not prompt for a password unless the URL includes a user name.
      if (tried.kind === 'zookeeper' && !tried.user) throw error;
      const password = await askForPassword(withoutPassword(url), tried.password ? error.text : undefined);
      return password === undefined ? undefined : this.#logIn(withPassword(url, password));
    }
  }

  async #connect(url: string): Promise<ServerRecord> {
    const { session } = this;
    const existing = session.servers.find(
      ({ id, discoveredBy }) => !discoveredBy && this.#attached.get(id) === withoutPassword(url),
    );
    const isDenied = session.servers.some(
      ({ discoveredBy, error }) => discoveredBy === existing?.id && error?.code === 'access-denied',
    );
    if (existing?.state === 'connected' && !isDenied) return existing;
    const { address } = parseServerUrl(url);
    const request = { method: 'attach', url, patterns: currentSettings()['inspector'] } as const;
    // This server is attached but disconnected, possibly because its password has changed. Detach it before connecting
    // again.
    if (existing) await this.stop(existing.id);
    const title = localize(`Connecting to ${address}`, `正在连接 ${address}`);
    const result = await withProgress(title, vscode.ProgressLocation.Notification, (options) =>
      session.live ? session.ask(request, options) : session.start(request, options),
    );
    const server = v.parse(serverRecord, result);
    this.#attached.set(server.id, withoutPassword(url));
    await this.#saved.save(url);
    return server;
  }
}
