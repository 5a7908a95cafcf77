/** The variables in a service file, which are written as a name in braces after a dollar sign. */

import type { JsonPath } from '../../../common/history/json-position.ts';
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

export function* stringsIn(value: unknown, path: JsonPath): Generator<[string, JsonPath]> {
  if (typeof value === 'string') yield [value, path];
  if (typeof value !== 'object' || value === null) return;
  for (const [key, inner] of Object.entries(value))
    yield* stringsIn(inner, [...path, Array.isArray(value) ? Number(key) : key]);
}

/** Returns the variables in all the strings of a JSON value. */
export const variablesUnder = (value: unknown): string[] =>
  [...stringsIn(value, [])].flatMap(([template]) => variablesIn(template));

/** Returns the environment variable that a variable such as `env:HOME` stands for. */
export const inheritedName = (variable: string): string | undefined => /^env:(\w+)$/.exec(variable)?.[1];

/** The name of the file that defines the environment variables which the environment does not. */
export const secretsFile = '.distributed-lab.secrets.json';
/** The variables of the current session's secrets file. Unlike the environment, commands do not inherit them. */
export const storedValues = new Map<string, string>();
/** Starts the name of a variable that holds an imported credential. */
export const secretPrefix = 'DLAB_SECRET_';

export const inheritedValue = (name: string): string | undefined => process.env[name] ?? storedValues.get(name);

function lookUp(name: string, variables: Variables): unknown {
  const inherited = inheritedName(name);
  return inherited ? inheritedValue(inherited) : variables[name];
}

/** @param encode escapes a value for its context, such as a URL */
export function expand(template: string, variables: Variables, encode: (value: string) => string = String): string {
  return template.replace(reference, (whole, literal: string, name: string) => {
    if (literal) return whole.slice(1);
    const value = lookUp(name, variables) ?? '';
    return encode(typeof value === 'object' ? stringifyExact(value) : String(value));
  });
}

/** Expands the strings in a JSON value. A string that consists of one variable takes that variable's type. */
export function expandJson(json: unknown, variables: Variables): unknown {
  if (typeof json === 'string') {
    const [name] = variablesIn(json);
    return name !== undefined && json === `\${${name}}` ? lookUp(name, variables) : expand(json, variables);
  }
  if (typeof json !== 'object' || json === null || json instanceof LongInteger) return json;
  if (Array.isArray(json)) return json.map((item) => expandJson(item, variables));
  return Object.fromEntries(Object.entries(json).map(([key, value]) => [key, expandJson(value, variables)]));
}
