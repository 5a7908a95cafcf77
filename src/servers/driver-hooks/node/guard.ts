/** Applies the rules that ../guard-channel.ts describes. */
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type blockedKinds, guardFiles } from '../guard-channel.ts';
import { captureOrigin } from './capture.ts';
import { safely } from './patch.ts';

export class Guard {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** @param host a host, or the path of a socket if there is no port */
  allow(host: string, port?: number): void {
    this.#append(guardFiles.rules, `allow ${addressOf(this.#rules(), host, port)}`);
  }

  /** Returns an error unless the program may connect to a host, or to the socket at a path. */
  checkConnection(host: string, port?: number): Error | undefined {
    const rules = this.#rules();
    const address = addressOf(rules, host, port);
    const isAllowed = [address, addressOf(rules, host)].some((one) => rules.includes(`allow ${one}`));
    return isAllowed ? undefined : this.refuse('connection', address, 'ECONNREFUSED');
  }

  /** Returns an error unless the program may look up a name. */
  checkLookup(name: string): Error | undefined {
    const rules = this.#rules();
    const host = addressOf(rules, name);
    const isAllowed = host === 'localhost' || rules.some((rule) => `${rule}:`.startsWith(`allow ${host}:`));
    return isAllowed ? undefined : this.refuse('connection', host, 'ENOTFOUND');
  }

  refuse(kind: (typeof blockedKinds)[number], target: string, code: string): Error {
    const { file, line } = [captureOrigin('connect'), captureOrigin('call')].find((origin) => origin?.file) ?? {};
    this.#append(guardFiles.blocked, JSON.stringify({ kind, target, at: Date.now(), file, line }));
    return Object.assign(new Error(`${code}: Distributed Lab blocked ${target}, which is outside the sandbox.`), {
      code,
    });
  }

  /** Without the file, nothing is allowed. */
  #rules(): string[] {
    return safely(() => readFileSync(join(this.#folder, guardFiles.rules), 'utf8').split('\n')) ?? [];
  }

  #append(file: string, line: string): void {
    safely(() => appendFileSync(join(this.#folder, file), `${line}\n`));
  }
}

function addressOf(rules: readonly string[], written: string, port?: number): string {
  if (/[\\/\0]/.test(written)) return written.replace(/^\0/, '@');
  const name = written.toLowerCase().replace(/^::ffff:|\.$/g, '');
  const host = rules.includes(`local ${name}`) ? 'localhost' : name;
  return port === undefined ? host : `${host}:${port}`;
}
