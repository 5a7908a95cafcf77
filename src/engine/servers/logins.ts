/** The server logins for a run. Each password is generated for the run and given only to the processes that use it. */
import { randomBytes } from 'node:crypto';
import { processRedactor } from '../../common/redaction/process-secrets.ts';
import type { Login } from '../../servers/core/admin.ts';
import type { ServerSpec } from './server-spec.ts';

export class Logins {
  readonly #services: readonly ServerSpec[];
  readonly #passwords = new Map<string, string>();

  constructor(services: readonly ServerSpec[]) {
    this.#services = services;
  }

  /** Returns the logins to create on a server. */
  of(service: string): Login[] {
    const { logins = [] } = this.#services.find(({ id }) => id === service) ?? {};
    return logins.map((user) => ({ user, password: this.#passwordOf(user) }));
  }

  /**
   * Returns the credentials that a process uses for a server.
   * @param as The login name, or undefined for the administrator.
   * @throws Error if the server has no such login.
   */
  for(service: string, as: string | undefined): Partial<Login> {
    if (as === undefined) return {};
    const login = this.of(service).find(({ user }) => user === as);
    if (!login) throw new Error(`${service} has no login ${as}.`);
    return login;
  }

  #passwordOf(user: string): string {
    const password = this.#passwords.get(user) ?? randomBytes(18).toString('base64url');
    if (!this.#passwords.has(user)) processRedactor().addTemporaryPassword(password);
    this.#passwords.set(user, password);
    return password;
  }
}
