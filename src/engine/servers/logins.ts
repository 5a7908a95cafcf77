/** The logins of a run's servers: each has a password that is made for this run, and that only the processes know which log in by it. */
import { randomBytes } from 'node:crypto';
import { processRedactor } from '../../redaction/process-secrets.ts';
import type { Login } from '../../servers/core/admin.ts';
import type { ServerSpec } from './server-spec.ts';

export class Logins {
  readonly #services: readonly ServerSpec[];
  readonly #passwords = new Map<string, string>();

  constructor(services: readonly ServerSpec[]) {
    this.#services = services;
  }

  /** Those that a service has to know. */
  of(service: string): Login[] {
    const { logins = [] } = this.#services.find(({ id }) => id === service) ?? {};
    return logins.map((user) => ({ user, password: this.#passwordOf(user) }));
  }

  /**
   * What a process reaches a service by.
   * @param as its login; undefined: the lab's own
   * @throws Error when the service does not have it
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
