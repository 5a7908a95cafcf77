/** Applies the service file's `outcome` rule, for services that report a failure inside a 2xx response. */
import { LongInteger } from '../service-file/exact-json.ts';
import type { OutcomeRule } from '../service-file/schema.ts';
import { valueAt } from '../service-file/syntax.ts';
import { describeResponse, type HttpResponse, parsedBody } from './http.ts';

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

/** Returns the fields of a 2xx body that conventionally carry an outcome, in a form that is equal for equal outcomes. */
export function apparentOutcome(response: HttpResponse): string | undefined {
  if (!isOk(response)) return undefined;
  const body = parsedBody(response);
  const fields = typeof body === 'object' && body !== null ? Object.entries(body) : [];
  return fields
    .filter(([name, value]) => conventionalField.test(name) && !isEmpty(value))
    .flatMap(([name, value]) => {
      if (/^errors?$/i.test(name)) return value ? name : [];
      return /^(?:-?\d+|true|false)$/.test(String(value)) ? `${name} ${value}` : [];
    })
    .join();
}
