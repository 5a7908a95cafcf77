/** Compares two attempts at a call, to find the value by which the callee could have recognized the second. */

import { parsedBody } from '../../deploy/traffic/response.ts';
import type { RecordedStep } from '../../run/record/recorded-run.ts';
import { LongInteger, stringifyExact } from '../../setup/service-file/exact-json.ts';

const maxDepth = 8;
const keyName = /idempoten|dedup|(request|req|event|message|msg)[_-]?(id|no|key)$|out_?[a-z]+_?no$/i;
/** These values differ in every attempt of a correct caller. */
const volatileName = /nonce|(\b|_)sig|trace|span|attempt|retr[yi]|time|date$|_at$|\bts$/i;

/** Returns the scalar values in a JSON value by their paths, such as 'metadata.order'. */
export function fieldsOf(value: unknown, path: readonly string[] = []): Map<string, string> {
  // Some APIs put a JSON document in one field.
  const embedded =
    typeof value === 'string' && value.startsWith('{') && path.length < maxDepth && parsedBody({ body: value });
  if (embedded instanceof Object) return fieldsOf(embedded, path);
  if (!(value instanceof Object) || value instanceof LongInteger || path.length >= maxDepth)
    return new Map([[path.join('.'), typeof value === 'string' ? value : stringifyExact(value ?? null)]]);
  return new Map(Object.entries(value).flatMap(([name, field]) => [...fieldsOf(field, [...path, name])]));
}

function parametersOf({ command: { call } }: RecordedStep): Map<string, string> {
  const [path = '', query] = call?.path.split('?') ?? [];
  const body = call?.body instanceof Object ? fieldsOf(call.body) : fieldsOf(call?.body, ['body']);
  return new Map([['URL', path], ...new URLSearchParams(query), ...body]);
}

export function keyOf(call: RecordedStep): string | undefined {
  return call.command.call?.idempotencyKey ?? [...parametersOf(call)].find(([name]) => keyName.test(name))?.[1];
}

/** Returns the parameters that differ, apart from timestamps and signatures. */
export function changesBetween(
  first: RecordedStep,
  second: RecordedStep,
): { name: string; value: string; isId: boolean }[] {
  const before = parametersOf(first);
  return [...parametersOf(second)].flatMap(([name, value]) => {
    if (
      before.get(name) === value ||
      volatileName.test(name) ||
      /[a-z]At$/.test(name) ||
      /^\d{4}-\d\d-\d\d[T ]/.test(value)
    )
      return [];
    return {
      name,
      value,
      isId: /^URL$|(id|no|key|ref|reference|token|order)\]?$/i.test(name) || /^(?=.*\d)[\w:.-]{10,}$/.test(value),
    };
  });
}
