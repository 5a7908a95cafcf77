/** The variables in a service file, which are written as a name in braces after a dollar sign. */

import { LongInteger, stringifyExact } from './exact-json.ts';

/** A second dollar sign turns a variable into literal text. */
const reference = /\$(\$?)\{([^{}]*)\}/g;

export type Variables = Readonly<Record<string, unknown>>;

/** The properties of each server, as in `postgres.url`. */
export const serverProperties = ['url', 'jdbcUrl', 'host', 'port', 'hosts', 'user', 'password', 'database'] as const;

/** Matches a variable that counts responses, such as `count.2xx`. */
export const countVariable: RegExp = /^count\.([1-5](?:\d\d|xx))$/;

export function variablesIn(template: string): string[] {
  return [...template.matchAll(reference)].flatMap(([, literal, name = '']) => (literal ? [] : name));
}

/** @param encode escapes a value for its context, such as a URL */
export function expand(template: string, variables: Variables, encode: (value: string) => string = String): string {
  return template.replace(reference, (whole, literal: string, name: string) => {
    if (literal) return whole.slice(1);
    const value = variables[name] ?? '';
    return encode(typeof value === 'object' ? stringifyExact(value) : String(value));
  });
}

/** Expands the strings in a JSON value. A string that consists of one variable takes that variable's type. */
export function expandJson(json: unknown, variables: Variables): unknown {
  if (typeof json === 'string') {
    const [name] = variablesIn(json);
    return name !== undefined && json === `\${${name}}` ? variables[name] : expand(json, variables);
  }
  if (typeof json !== 'object' || json === null || json instanceof LongInteger) return json;
  if (Array.isArray(json)) return json.map((item) => expandJson(item, variables));
  return Object.fromEntries(Object.entries(json).map(([key, value]) => [key, expandJson(value, variables)]));
}
