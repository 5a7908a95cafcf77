/** Applies the service file's `outcome` rule, for services that report a failure inside a 2xx response. */

import type { OutcomeRule } from '../../setup/service-file/config.ts';
import { LongInteger } from '../../setup/service-file/exact-json.ts';
import { valueAt } from '../../setup/service-file/syntax.ts';
import { describeResponse, type HttpResponse, parsedBody } from './response.ts';

type Fields = OutcomeRule['success'];

const isEmpty = (value: unknown): boolean => value == null || (!isScalar(value) && Object.keys(value).length === 0);
const isScalar = (value: unknown): boolean => typeof value !== 'object' || value instanceof LongInteger;

/** Values are compared as text, because services disagree on whether a code is a number or a string. */
export function matches(value: unknown, expected: Fields[string]): boolean {
  return [expected]
    .flat()
    .some((one) => (one === null ? isEmpty(value) : isScalar(value) && String(value) === String(one)));
}

const isOk = ({ status = 0 }: HttpResponse): boolean => status >= 200 && status < 300;

/** Returns whether a response has the fields that the rule requires a value for. */
export function hasOutcome({ success }: OutcomeRule, response: HttpResponse): boolean {
  const body = parsedBody(response);
  return Object.entries(success).every(
    ([path, expected]) => valueAt(body, path) !== undefined || matches(undefined, expected),
  );
}

/**
 * Gives a 2xx response whose body reports a failure the status that the failure stands for.
 * @param wasFaulted whether a fault made a command fail, which makes an unclassified failure a server error
 */
export function withOutcome(response: HttpResponse, rule: OutcomeRule | undefined, wasFaulted = false): HttpResponse {
  if (!rule || !isOk(response)) return response;
  const body = parsedBody(response);
  const [path, value] =
    Object.entries(rule.success)
      .map(([selector, expected]) => [selector, valueAt(body, selector), expected] as const)
      .find(([, found, expected]) => found !== undefined && !matches(found, expected)) ?? [];
  if (path === undefined) return response;
  const code = /^[45]\d\d$/.test(String(value)) ? Number(value) : undefined;
  let status = code ?? (wasFaulted ? 500 : 400);
  if (rule.serverError) {
    const isListed = Object.entries(rule.serverError).some(([one, expected]) => matches(valueAt(body, one), expected));
    if (isListed !== status >= 500) status = isListed ? 500 : 400;
  }
  const field = path.replace(/^\$\.?/, '');
  const detail = isScalar(value)
    ? describeResponse({ status: undefined, headers: {}, body: `${field} ${value}` })
    : field;
  return { ...response, status, failure: { httpStatus: response.status ?? 0, detail } };
}

const conventionalField =
  /^(?:(?:err(?:or)?|ret|result|status|biz)_?)?code$|^(?:errno|ret|status|success|ok|errors?)$/i;

function fieldsOf(response: HttpResponse): [name: string, value: unknown][] {
  const body = isOk(response) ? parsedBody(response) : undefined;
  return typeof body === 'object' && body !== null ? Object.entries(body) : [];
}

/** Returns the field of a result wrapper that carries the outcome. A plain record can have a `status` or `code` too. */
function wrapperField(response: HttpResponse): [name: string, value: string | number | boolean] | undefined {
  const fields = fieldsOf(response);
  const isWrapper = fields.length === 1 || fields.some(([name]) => /(msg|message|^data|^result)$/i.test(name));
  const candidates = fields.filter(
    (field): field is [string, string | number | boolean] =>
      conventionalField.test(field[0]) &&
      typeof field[1] !== 'object' &&
      (isWrapper ||
        /^(true|false|200|ok|success)$/i.test(String(field[1])) ||
        (field[1] === 0 && field[0] !== 'status')),
  );
  return candidates.find(([, value]) => typeof value === 'boolean') ?? candidates[0];
}

export function looksRefused(response: HttpResponse): boolean {
  const [name = '', value] = wrapperField(response) ?? [];
  if (/^errors?$/i.test(name)) return Boolean(value);
  return /^(false|-\d+|[45]\d{2,5}|fail\w*|error)$/i.test(String(value));
}

/** Returns the rule that a result wrapper needs, given responses to requests that took effect. */
export function inferOutcome(responses: readonly HttpResponse[]): OutcomeRule | undefined {
  const successes = responses.filter((response) => isOk(response) && !looksRefused(response));
  const [first, ...others] = successes.map(wrapperField);
  if (first && others.every((field) => String(field) === String(first)))
    return { success: { [`$.${first[0]}`]: first[1] } };
  const word = successes.find(({ body }) => /^(success|true)$/i.test(body));
  if (word) return { success: { $: word.body } };
  // JSON-RPC and GraphQL have a field that only failures show.
  const names = new Set(successes.flatMap(fieldsOf).map(([name]) => name));
  if (names.has('result')) return { success: { '$.error': null } };
  return names.has('data') && names.size === 1 ? { success: { '$.errors': null } } : undefined;
}

/** Returns the fields of a 2xx body that conventionally carry an outcome, in a form that is equal for equal outcomes. */
export function apparentOutcome(response: HttpResponse): string | undefined {
  if (!isOk(response)) return undefined;
  return fieldsOf(response)
    .filter(([name, value]) => conventionalField.test(name) && !isEmpty(value))
    .flatMap(([name, value]) => {
      if (/^errors?$/i.test(name)) return value ? name : [];
      return /^(?:-?\d+|true|false)$/.test(String(value)) ? `${name} ${value}` : [];
    })
    .join();
}

/** Returns a rule under which one of the 2xx `responses` is a failure, and none of the known `successes` is. */
export function missingOutcome(
  successes: readonly HttpResponse[],
  responses: readonly HttpResponse[],
): OutcomeRule | undefined {
  const usual = successes.filter((one) => isOk(one) && !looksRefused(one));
  const unusual = responses.filter(
    (one) => looksRefused(one) || !usual.map(apparentOutcome).includes(apparentOutcome(one)),
  );
  const byField = unusual.flatMap(fieldsOf).flatMap(([name]): OutcomeRule[] => {
    const values = new Set(usual.map((one) => new Map(fieldsOf(one)).get(name) ?? null));
    return conventionalField.test(name) && values.size > 0
      ? [{ success: { [`$.${name}`]: [...values] } as Fields }]
      : [];
  });
  const fails = (rule: OutcomeRule, some: readonly HttpResponse[]): boolean =>
    some.some((one) => withOutcome(one, rule).failure);
  return [inferOutcome(usual), ...byField].find((rule) => rule && fails(rule, responses) && !fails(rule, usual));
}
