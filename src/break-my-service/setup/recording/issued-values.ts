/** Finds the earlier response that has issued a value of a request. */
import { isCredential } from '../../../common/redaction/http-credentials.ts';
import { isDistinctive } from '../../../common/redaction/known-passwords.ts';
import { LongInteger, parseExact } from '../service-file/exact-json.ts';
import type { Exchange, RecordedStep } from './recorded-step.ts';
import { type Field, fieldsOf, isIdField } from './request-values.ts';

export interface Source {
  readonly step: RecordedStep;
  readonly selector: string;
  /** The name of the field, header or cookie. */
  readonly name: string;
  readonly isNumber?: boolean;
  /** Whether the response shows only data that the recording has not changed, so that the value is the same in every run. */
  readonly isSeeded?: boolean;
}

const maxValues = 5000;
const ordinaryHeader =
  /^(?:content-|access-control-|x-(?:frame|content|xss|powered)|cache-|date|vary|server|expires|set-cookie)/;
/** Short values with these names are issued too. */
export const codeName: RegExp = /code|captcha|otp|nonce|ticket|token|version|etag|match$/i;

/** Returns whether a value is so unusual that an equal one is not chance. */
export const isUnique = (value: string): boolean =>
  !/\s/.test(value) && (isDistinctive(value) || /^[\w-]*\d{9}/.test(value));

function* leavesOf(value: unknown, selector: string, name: string): Generator<[string, Omit<Source, 'step'>]> {
  const isNumber = typeof value === 'number' || value instanceof LongInteger;
  if (isNumber || typeof value === 'string') yield [String(value), { selector, name, isNumber }];
  else if (Array.isArray(value))
    for (const [i, item] of value.entries()) yield* leavesOf(item, `${selector}[${i}]`, name);
  else
    for (const [key, item] of Object.entries(value ?? {}))
      if (/^[^.[\]]+$/.test(key)) yield* leavesOf(item, `${selector}.${key}`, key);
}

function* valuesIn({ headers, body }: Exchange['response']): Generator<[string, Omit<Source, 'step'>]> {
  for (const cookie of headers['set-cookie'] ?? []) {
    const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(cookie) ?? [];
    yield [value, { selector: `cookie:${name}`, name }];
  }
  for (const [name, value] of Object.entries(headers))
    if (!ordinaryHeader.test(name)) yield [String(value), { selector: `header:${name}`, name }];
  try {
    yield* leavesOf(parseExact(body), '$', '');
  } catch {
    if (isUnique(body)) yield [body, { selector: '$', name: '' }];
  }
}

/** Returns stems, so that 'addressId' matches '/addresses'. */
const wordsIn = (text: string): string[] =>
  (text.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g) ?? [])
    .map((word) => word.toLowerCase().replace(/(?<=...)(?:ies|y|s*es|s+|e)$|(?<=^id)s$/, ''))
    .filter((word) => !/^(id|no|sn)$/.test(word));

/** Returns a selector for a value in a page, from the text that precedes it. */
function regexFor(body: string, value: string): string | undefined {
  const at = body.indexOf(value);
  const prefix = body.slice(Math.max(0, at - 40), Math.max(0, at)).replace(/^.*(?:[<\n]|[\w-]{20})\s*/s, '');
  const pattern = `${prefix.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}([^\\s"'<>&;]+)`;
  return prefix && new RegExp(pattern).exec(body)?.[1] === value ? `regex:${pattern}` : undefined;
}

export class IssuedValues {
  readonly #sources = new Map<string, Source[]>();
  readonly #pages: RecordedStep[] = [];
  readonly #changed = new Set<string>();
  readonly #inserted = new Set<string>();

  add(step: RecordedStep): void {
    const { response, used, changed, inserted } = step.exchange;
    for (const name of changed) this.#changed.add(name);
    for (const name of inserted) this.#inserted.add(name);
    const isSeeded = used.length > 0 && !used.some((name) => this.#changed.has(name));
    let count = 0;
    for (const [value, source] of valuesIn(response)) {
      if (count++ > maxValues) break;
      const known = this.#sources.get(value) ?? [];
      known.push({ ...source, step, isSeeded });
      this.#sources.set(value, known);
    }
    if (response.body !== '') this.#pages.push(step);
  }

  /** Returns the source of a token, a cookie or another value that cannot be equal by chance. */
  ofUnique({ name, value, place }: Field): Source | undefined {
    const isSecret = place === 'header' || place === 'cookie' || isCredential(name, value);
    const sources = this.#sources.get(value) ?? [];
    const cookie = place === 'cookie' ? sources.find(({ selector }) => selector === `cookie:${name}`) : undefined;
    if (cookie || !isUnique(value) || /^(?:accept|content-type|user-agent)$/i.test(name)) return cookie;
    if (sources[0]) return isSecret || !sources[0].isSeeded ? sources[0] : undefined;
    for (const step of isSecret || codeName.test(name) ? this.#pages : []) {
      const selector = regexFor(step.exchange.response.body, value);
      if (selector) return { step, selector, name };
    }
    return undefined;
  }

  /** Returns the source of a short value. An ID has one only if the recording has added rows to a table that both use. */
  ofShort(field: Field, { request, used }: Exchange, user: string): Source | undefined {
    const { name, value, place, isNumber = false } = field;
    const sources = (this.#sources.get(value) ?? []).filter(
      (one) => place !== 'json' || (one.isNumber ?? false) === isNumber,
    );
    // An invitation code comes from another user.
    if (codeName.test(name) && place !== 'path')
      return sources.findLast(
        (one) => !one.isSeeded && (value.length >= 4 || (one.name === name && one.step.user === user)),
      );
    // Some front ends repeat the user's ID in a header.
    const login = sources.find(({ step, name }) => step.isLogin && step.user === user && /^(user_?|u)?id$/i.test(name));
    if (place === 'header' && /user|uid|member|account/i.test(name)) return login && { ...login, name: 'userId' };
    if (!isIdField(field) || value === '0') return undefined;
    const own = wordsIn(name);
    const words = own.length > 0 ? own : wordsIn(request.send.replace(/\?.*/, '').replace(/^\w+/, ''));
    const scored = sources.flatMap((source) => {
      const { exchange, endpoint } = source.step;
      const isNamesake = (table: string): boolean => wordsIn(table).some((word) => own.includes(word));
      const isShared = (table: string): boolean =>
        own.length === 0
          ? used.includes(table)
          : isNamesake(table) || (source.name === name && exchange.inserted.includes(table));
      const tables = exchange.used.filter((table) => this.#inserted.has(table) && isShared(table));
      // A field such as 'userId' is the source only of its namesakes.
      const isOther = wordsIn(source.name).some((word) => !/^(data|result)$/.test(word) && !words.includes(word));
      const related = wordsIn(`${endpoint} ${source.selector}`);
      const affinity = words.filter((word) => related.includes(word)).length;
      if (tables.length === 0 || isOther || (affinity === 0 && own.length > 0)) return [];
      // A new order repeats the ID of its coupon, but has not issued it.
      const isEcho =
        own.length > 0 && fieldsOf(exchange.request).some((one) => one.name === name && one.value === value);
      if (isEcho) return [];
      const hasAdded = tables.some((table) => exchange.inserted.includes(table));
      const label =
        own.length > 0 && place !== 'path' ? name : `${/([^_.]+?)(?:(?<!s)s)?$/.exec(tables[0] ?? '')?.[1]}Id`;
      return {
        source: { ...source, name: label },
        score: 4 * affinity + (source.step.user === user ? 2 : 0) + (hasAdded ? 5 : 0),
      };
    });
    // The earliest source needs the fewest steps.
    return scored.sort((a, b) => b.score - a.score)[0]?.source;
  }
}
