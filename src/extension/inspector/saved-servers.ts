/** Remembers the servers that the user has inspected. Passwords are kept only in SecretStorage. */
import * as v from 'valibot';
import type * as vscode from 'vscode';
import { parseServerUrl, withoutPassword, withPassword } from '../../common/inspector/server-url.ts';

const listKey = 'inspector.servers';
const secretKey = (url: string): string => `inspector.password/${withoutPassword(url)}`;
const primaryKey = (url: string): string => `inspector.primaryPassword/${withoutPassword(url)}`;

type Secrets = Pick<vscode.SecretStorage, 'get' | 'store' | 'delete'>;

export class SavedServers {
  readonly #state: vscode.Memento;
  readonly #secrets: Secrets;

  constructor(state: vscode.Memento, secrets: Secrets) {
    this.#state = state;
    this.#secrets = secrets;
  }

  /** Returns the URLs without passwords, most recently used first. */
  list(): string[] {
    return v.parse(v.fallback(v.array(v.string()), []), this.#state.get(listKey));
  }

  /** Adds the saved password, unless the URL has its own. */
  async complete(url: string): Promise<string> {
    const password = parseServerUrl(url).password ?? (await this.#secrets.get(secretKey(url)));
    return withPassword(url, password ?? '');
  }

  async save(url: string): Promise<void> {
    const { password } = parseServerUrl(url);
    await this.#state.update(listKey, [...new Set([withoutPassword(url), ...this.list()])]);
    await (password ? this.#secrets.store(secretKey(url), password) : this.#secrets.delete(secretKey(url)));
  }

  /** Returns the password of a Sentinel's primaries, if they have their own. */
  async primaryPassword(url: string): Promise<string | undefined> {
    return this.#secrets.get(primaryKey(url));
  }

  async savePrimaryPassword(url: string, password: string): Promise<void> {
    await this.#secrets.store(primaryKey(url), password);
  }

  async forget(url: string): Promise<void> {
    await this.#secrets.delete(primaryKey(url));
    await this.#secrets.delete(secretKey(url));
    await this.#state.update(
      listKey,
      this.list().filter((other) => other !== url),
    );
  }
}
