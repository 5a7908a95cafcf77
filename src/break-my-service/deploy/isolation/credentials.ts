/** Collects the credentials of a session's service and requests, and removes them from everything that it reports. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { redactEvent } from '../../../common/redaction/events.ts';
import {
  credentialsIn,
  credentialsInHeader,
  formsOf,
  isCredential,
  withoutQueryCredentials,
} from '../../../common/redaction/http-credentials.ts';
import { isDistinctive, PasswordMask } from '../../../common/redaction/known-passwords.ts';
import { processRedactor, registerPassword, registerSetting } from '../../../common/redaction/process-secrets.ts';
import { mapStrings } from '../../../common/redaction/redactor.ts';
import {
  isIdName,
  looksGenerated,
  secretsInPaths,
  secretsInSetting,
} from '../../../common/redaction/unnamed-secrets.ts';
import { mapData } from '../../../common/redaction/word-like-passwords.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { registerProjectSecrets } from '../../setup/init/project/project-secrets.ts';
import type { AppConfig } from '../../setup/service-file/config.ts';
import {
  expand,
  inheritedName,
  inheritedValue,
  secretPrefix,
  storedValues,
  stringsIn,
  variablesIn,
  variablesUnder,
} from '../../setup/service-file/variables.ts';

/** Paths, names from the service file and enumerations. They must stay valid even if a password is the same word. */
const keptField =
  /^(?:|file|history|test|app|scenario|invariant|type|kind|name|fault|phase|side|outcome|server|service|process|target|of|by|lab|scene)$/;

type Mask = (text: string) => string;

export class Credentials {
  /** Maps each credential to letters or digits that all of its encodings contain. */
  readonly #probes = new Map<string, string>();
  /** Generated values that a request or a response has called IDs, so that a path may contain them. */
  readonly #ids = new Set<string>();
  #compiled: { readonly key: string; readonly mask: Mask } | undefined;

  /** Starts with the credentials in the service file, the environment and the project's files. */
  constructor(config: AppConfig) {
    const { scenarios, services } = config;
    const entries = [config, ...Object.values(services)];
    const ready = entries.flatMap((entry) => entry.ready);
    const settings = [process.env, ...entries.map(({ env }) => env)]
      .flatMap((env) => Object.entries(env))
      .filter(([, value]) => typeof value === 'string' && variablesIn(value).every(inheritedName))
      .flatMap(([name, value]) => registerSetting(name, expand(String(value), {})));
    const inUrls = Object.values(services).flatMap(({ url = '' }) => registerSetting('', expand(url, {})));
    const commands = entries.map(({ start = [] }) => start.join(' '));
    const roots = new Set(entries.map(({ root }) => root));
    const inProjects = [...roots].flatMap((root) => registerProjectSecrets(root, commands));
    // A password that is a plain word is often also the name of a table or the prefix of a key.
    const isMaskable = (value: string): boolean => isDistinctive(value) || !/^(?:[a-z]*|\d+)$/i.test(value);
    this.#add([...settings, ...inUrls, ...inProjects].filter(isMaskable), () => {});
    for (const name of variablesUnder(config).flatMap((variable) => inheritedName(variable) ?? [])) {
      const value = inheritedValue(name);
      const isSecret =
        name.startsWith(secretPrefix) || /_key$/i.test(name) || secretsInSetting(name, value ?? '').length > 0;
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
    const inHeaders = steps
      .flatMap((step) => Object.entries(('send' in step && step.headers) || {}))
      .flatMap(([name, value]) => (looksGenerated(String(value)) ? secretsInSetting(name, String(value)) : []));
    const ofServices = Object.values(services).map(({ reset, routes = {} }) => [reset, Object.keys(routes)]);
    const inPaths = [...stringsIn([steps, ready, ofServices], [])].flatMap(([string]) => secretsInPaths(string));
    const literals = [...written, ...keys, ...inHeaders, ...inPaths, ...credentialsIn(ready)].filter(
      (value) => !value.includes('${'),
    );
    this.#add(literals, registerPassword);
  }

  /** Notes a request as it is sent, with its variables expanded. */
  sent(path: string, headers: readonly [string, string][], content: string | undefined): void {
    this.#add([...inRequest(path, headers, content), ...this.#inPaths(path, content)]);
  }

  /** Notes a call. Its idempotency key stays readable under a name such as 'clientToken'. */
  called(
    path: string,
    headers: readonly [string, string][],
    content: string,
    idempotencyKey: string | undefined,
  ): void {
    const apiKeys = path.match(/(?<=[?&](?:key|ak)=)[^&]+/g)?.filter(looksGenerated) ?? [];
    const found = [...apiKeys, ...inRequest(path, [], content), ...this.#inPaths(path, content)];
    this.#add(found.filter((value) => value !== idempotencyKey));
    this.#add(inRequest('', headers, undefined));
  }

  /** Notes the credentials that only their place in a provider's path reveals, as in '/key/…' or '/bot7:…'. */
  calledOutside(path: string): void {
    this.#add(path.match(/(?<=\/(?:api[-_]?)?(?:key|token|secret)\/|\d:)[\w-]{12,}/gi) ?? []);
  }

  /** Notes the credentials that a response issues. */
  received(cookies: readonly string[] | undefined, body: string): void {
    const named = [...credentialsIn(cookies?.map((cookie) => cookie.split(';')[0])), ...credentialsIn(body)];
    this.#add([...named.filter(isDistinctive), ...this.#inPaths('', body)]);
  }

  /** Notes a saved value if its name or its selector marks it as a credential. */
  saved(name: string, selector: string, value: unknown): void {
    if (typeof value !== 'string') return;
    if (isIdName(name) || isIdName(selector)) this.#ids.add(value);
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

  /** Returns the tokens in a path and in the URLs of a body, after it has noted the IDs in that body. */
  #inPaths(path: string, body = ''): string[] {
    for (const [, name = '', value = ''] of body.matchAll(/(?<![\w-])([\w-]{1,80})(?:": ?"|=)([\w-]{20,})/g))
      if (isIdName(name)) this.#ids.add(value);
    return [path, body].flatMap(secretsInPaths).filter((token) => !this.#ids.has(token));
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
