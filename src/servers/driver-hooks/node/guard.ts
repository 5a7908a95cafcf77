/** Applies the rules that ../guard-channel.ts describes. */
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Origin } from '../channel.ts';
import { type blockedKinds, gateVariable, guardFiles } from '../guard-channel.ts';
import { captureOrigin } from './capture.ts';
import { safely } from './patch.ts';

export class Guard {
  /** The gate's port, or 0. */
  readonly gate: number = Number(process.env[gateVariable] ?? 0);
  readonly #folder: string;
  /** Where each name was looked up. A client that resolves names itself connects when its caller has returned. */
  readonly #lookups = new Map<string, Origin | undefined>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** @param host a host, or the path of a socket if there is no port */
  allow(host: string, port?: number): void {
    this.#append(guardFiles.rules, `allow ${addressOf(this.#rules(), host, port)}`);
  }

  get authority(): string {
    return readFileSync(join(this.#folder, guardFiles.authority), 'utf8');
  }

  /** Returns an error unless the program may connect to a host, or to the socket at a path. */
  checkConnection(host: string, port?: number): Error | undefined {
    const rules = this.#rules();
    return applies(rules, 'allow', host, port)
      ? undefined
      : this.refuse('connection', addressOf(rules, host, port), 'ECONNREFUSED');
  }

  goesToGate(host: string, port: number): boolean {
    const rules = this.#rules();
    return this.gate > 0 && !['allow', 'refuse'].some((kind) => applies(rules, kind, host, port));
  }

  /** Returns a function that records the connection to the gate, once its own port is known. */
  divert(host: string, port: number): (clientPort: number | undefined) => void {
    const attempt = this.#attemptOn('connection', addressOf(this.#rules(), host, port));
    return (clientPort) =>
      this.#append(guardFiles.blocked, JSON.stringify({ ...attempt, link: `${this.gate}:${clientPort}` }));
  }

  isLocal(name: string): boolean {
    return addressOf(this.#rules(), name) === 'localhost';
  }

  /** Returns the address of a name that the program may not look up. */
  placeholderOf(name: string): string | undefined {
    const rules = this.#rules();
    const host = addressOf(rules, name);
    if (host === 'localhost' || rules.some((rule) => `${rule}:`.startsWith(`allow ${host}:`))) return undefined;
    this.#lookups.set(host, callerOrigin() ?? this.#lookups.get(host));
    const { createHash } = require('node:crypto') as typeof import('node:crypto');
    const address = [240, ...createHash('sha256').update(host).digest().subarray(0, 3)].join('.');
    const rule = `placeholder ${address} ${host}`;
    if (!rules.includes(rule)) this.#append(guardFiles.rules, rule);
    return address;
  }

  refuse(kind: (typeof blockedKinds)[number], target: string, code: string): Error {
    this.#append(guardFiles.blocked, JSON.stringify(this.#attemptOn(kind, target)));
    return Object.assign(new Error(`${code}: Distributed Lab blocked ${target}, which is outside the sandbox.`), {
      code,
    });
  }

  #attemptOn(kind: (typeof blockedKinds)[number], target: string): object {
    const { file, line } = callerOrigin() ?? this.#lookups.get(target.replace(/:\d+$/, '')) ?? {};
    return { kind, target, at: Date.now(), file, line };
  }

  /** Without the file, nothing is allowed. */
  #rules(): string[] {
    return safely(() => readFileSync(join(this.#folder, guardFiles.rules), 'utf8').split('\n')) ?? [];
  }

  #append(file: string, line: string): void {
    safely(() => appendFileSync(join(this.#folder, file), `${line}\n`));
  }
}

const callerOrigin = (): Origin | undefined =>
  [captureOrigin('connect'), captureOrigin('call')].find((origin) => origin?.file);

const applies = (rules: readonly string[], kind: string, host: string, port: number | undefined): boolean =>
  [addressOf(rules, host, port), addressOf(rules, host), `*:${port}`].some((one) => rules.includes(`${kind} ${one}`));

function addressOf(rules: readonly string[], written: string, port?: number): string {
  if (/[\\/\0]/.test(written)) return written.replace(/^\0/, '@');
  const name = written.toLowerCase().replace(/^::ffff:|\.$/g, '');
  const resolved = rules.find((rule) => rule.startsWith(`placeholder ${name} `))?.split(' ')[2];
  const host = rules.includes(`local ${name}`) ? 'localhost' : (resolved ?? name);
  return port === undefined ? host : `${host}:${port}`;
}
