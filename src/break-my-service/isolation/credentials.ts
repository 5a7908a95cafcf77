/** Collects the credentials that a session's requests use, and removes them from everything that the session reports. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { redactEvent } from '../../common/redaction/events.ts';
import {
  credentialsIn,
  credentialsInHeader,
  formsOf,
  isCredential,
  withoutQueryCredentials,
} from '../../common/redaction/http-credentials.ts';
import { isDistinctive, PasswordMask } from '../../common/redaction/known-passwords.ts';
import { processRedactor, registerPassword, registerPasswordsIn } from '../../common/redaction/process-secrets.ts';
import { mapStrings } from '../../common/redaction/redactor.ts';
import { mapData } from '../../common/redaction/word-like-passwords.ts';
import { HumanError } from '../../common/text/errors.ts';
import type { AppConfig } from '../service-file/config.ts';
import {
  expand,
  inheritedName,
  inheritedValue,
  secretPrefix,
  storedValues,
  variablesIn,
  variablesUnder,
} from '../service-file/variables.ts';

/** Paths, names from the service file and enumerations. They must stay valid even if a password is the same word. */
const keptField =
  /^(?:|file|history|test|app|scenario|invariant|type|kind|name|fault|phase|side|outcome|server|service|process|target|of|by|lab|scene)$/;

const secretName = /(password|passwd|secret|token|(api|secret|access)_?key)$/i;

/** Tells an API key from a key that names data, such as 'orders:pending'. */
const looksGenerated = (value: string): boolean => /^(?=.*\d)[\w+/=%-]{20,}$/.test(value);

type Mask = (text: string) => string;

export class Credentials {
  /** Maps each credential to letters or digits that all of its encodings contain. */
  readonly #probes = new Map<string, string>();
  #compiled: { readonly key: string; readonly mask: Mask } | undefined;

  /** Starts with the credentials that the service file contains or takes from the environment. */
  constructor(config: AppConfig) {
    const { scenarios, services } = config;
    const entries = [config, ...Object.values(services)];
    const ready = entries.flatMap((entry) => entry.ready);
    for (const [name, template] of entries.flatMap(({ env }) => Object.entries(env))) {
      if (typeof template !== 'string' || !variablesIn(template).every(inheritedName)) continue;
      const value = expand(template, {});
      if (secretName.test(name) || (/_key$/i.test(name) && looksGenerated(value))) registerPassword(value);
      else if (value.includes('://')) registerPasswordsIn(value);
    }
    for (const { url = '' } of Object.values(services)) registerPasswordsIn(expand(url, {}));
    for (const name of variablesUnder(config).flatMap((variable) => inheritedName(variable) ?? [])) {
      const value = inheritedValue(name);
      const isSecret = name.startsWith(secretPrefix) || secretName.test(name) || /_(?:key|pass|pwd)$/i.test(name);
      if (value && (isSecret || storedValues.has(name))) this.#add([value], registerPassword);
    }
    const steps = Object.values(scenarios).flatMap(({ before, together, after }) => [...before, ...together, ...after]);
    const written = steps.flatMap((step) =>
      'send' in step
        ? inRequest(step.send, Object.entries(step.headers ?? {}), step.json ?? step.form ?? step.body)
        : [],
    );
    // A parameter named 'key' is an API key only if it is written out. Otherwise, it is more likely to be an ID.
    const keys = steps.flatMap(
      (step) => ('send' in step && /(?<=[?&]key=)[^&]+/.exec(step.send)?.filter(isDistinctive)) || [],
    );
    const literals = [...written, ...keys, ...credentialsIn(ready)].filter((value) => !value.includes('${'));
    this.#add(literals, registerPassword);
  }

  /** Notes a request as it is sent, with its variables expanded. */
  sent(path: string, headers: readonly [string, string][], content: string | undefined): void {
    this.#add(inRequest(path, headers, content));
  }

  /** Notes a call. Its idempotency key stays readable under a name such as 'clientToken'. */
  called(
    path: string,
    headers: readonly [string, string][],
    content: string,
    idempotencyKey: string | undefined,
  ): void {
    const apiKeys = path.match(/(?<=[?&](?:key|ak)=)[^&]+/g)?.filter(looksGenerated) ?? [];
    this.#add([...apiKeys, ...inRequest(path, [], content)].filter((value) => value !== idempotencyKey));
    this.#add(inRequest('', headers, undefined));
  }

  /** Notes the credentials that a response issues. */
  received(cookies: readonly string[] | undefined, body: string): void {
    this.#add(
      [...credentialsIn(cookies?.map((cookie) => cookie.split(';')[0])), ...credentialsIn(body)].filter(isDistinctive),
    );
  }

  /** Notes a saved value if its name or its selector marks it as a credential. */
  saved(name: string, selector: string, value: unknown): void {
    if (typeof value !== 'string') return;
    const isCookie = selector.startsWith('cookie:') && isDistinctive(value);
    const isJwt = /^eyJ[\w-]+\.[\w-]+\./.test(value);
    this.#add(
      isCookie || isJwt || isCredential(name, value) || isCredential(selector, value) ? [value] : credentialsIn(value),
    );
  }

  text(text: string): string {
    return this.#maskFor(text)(text);
  }

  /** Redacts a result or a regression test. */
  json<T>(value: T): T {
    return inFields(value, this.#maskFor(JSON.stringify(value)));
  }

  events(events: readonly HistoryEvent[]): HistoryEvent[] {
    const mask = this.#maskFor(JSON.stringify(events));
    return events.map((event) => {
      // The text of a pause is truncated without an ellipsis.
      const marked = event.type === 'fault' ? mapData(event, (words) => mask(`${words}…`).replace(/…$/, '')) : event;
      return redactEvent(inFields(mapData(marked, mask), mask));
    });
  }

  /** Redacts an error in place, so that it keeps its class. */
  error(error: unknown): unknown {
    if (!(error instanceof HumanError)) return error;
    const { message, stack } = error;
    return Object.assign(error, this.json({ ...error, code: undefined, message, stack }), { code: error.code });
  }

  /** Each run may log in again. The process's redactor, which covers the log, keeps only the latest of those tokens. */
  #add(
    found: readonly string[],
    register = (value: string): void => processRedactor().addTemporaryPassword(value),
  ): void {
    for (const piece of found.flatMap(formsOf)) {
      if (this.#probes.has(piece)) continue;
      this.#probes.set(piece, /[A-Za-z0-9]{1,5}/.exec(piece)?.[0] ?? '');
      register(piece);
    }
  }

  /** Compiling a mask is slow, so it includes only the credentials that `sample` may contain. */
  #maskFor(sample: string): Mask {
    const present: string[] = [];
    for (const [credential, probe] of this.#probes) if (sample.includes(probe)) present.push(credential);
    if (present.length === 0) return withoutQueryCredentials;
    const key = present.join('\n');
    if (this.#compiled?.key === key) return this.#compiled.mask;
    const passwords = new PasswordMask(present);
    const mask: Mask = (text) => withoutQueryCredentials(passwords.asWords(passwords.inText(text)));
    this.#compiled = { key, mask };
    return mask;
  }
}

function inRequest(path: string, headers: readonly [string, unknown][], content: unknown): string[] {
  const inHeaders = headers.flatMap(([name, value]) => credentialsInHeader(name, String(value)));
  return [...credentialsIn(path), ...inHeaders, ...credentialsIn(content)];
}

function inFields<T>(value: T, mask: Mask): T {
  return mapStrings(value, (text, field) => (keptField.test(field) ? text : mask(text)));
}
