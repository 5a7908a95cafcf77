/** Converts an HTTP request from another tool to the syntax of a service file. */
import { unescape as percentDecoded } from 'node:querystring';
import { repeatedKeys } from '../../../../common/history/json-position.ts';
import { excessNestingAt } from '../../../../common/platform/files/size-limits.ts';
import { isCredential } from '../../../../common/redaction/http-credentials.ts';
import { looksGenerated } from '../../../../common/redaction/unnamed-secrets.ts';
import { HumanError } from '../../../../common/text/errors.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { LongInteger, parseExact } from '../../service-file/exact-json.ts';
import type { AppRequest } from '../../service-file/schema.ts';

export type Header = readonly [name: string, value: string];

export type PrivateValue = readonly [variable: string, value: string];

export interface RawRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: readonly Header[];
  readonly body: string | undefined;
}

export interface ImportedRequest {
  readonly request: AppRequest;
  /** The requests whose responses it uses. */
  readonly before: readonly AppRequest[];
  /** The port in the original URL, which can identify one of a project's services. */
  readonly port: number | undefined;
  /** The values that came from private files, or from variables that are named like credentials. */
  readonly privateValues?: readonly PrivateValue[];
  /** What was left out or changed. */
  readonly notes: readonly Text[];
}

export const maxRequestLength: number = 256 * 1024;
const maxJsonDepth = 50;

/** The message must not quote the request, which may contain credentials. */
export const badRequest = (cause: Text, next: Text): HumanError => new HumanError('bad-request', cause, next);

export function requireShort({ length }: { readonly length: number }): void {
  if (length <= maxRequestLength) return;
  throw badRequest(
    text(`The request is larger than ${maxRequestLength / 1024} KiB.`, `请求超过了 ${maxRequestLength / 1024} KiB。`),
    text('Use one request with a smaller body.', '请只使用一个请求，并缩小请求体。'),
  );
}

/** Marks a saved variable in a raw request, where all other text is literal. The marks are Unicode noncharacters. */
export const savedVariable = (name: string): string => `\ufdd0${name}\ufdd1`;

export const toTemplate = (literal: string): string =>
  literal.replace(/\$\{[^{}]*\}/g, '$$$&').replace(/\ufdd0(.+?)\ufdd1/g, (_, name: string) => `\${${name}}`);

/** Changes each scalar in a JSON value. An array, or an object that holds credentials, passes on its name. */
export function mapScalars(value: unknown, change: (scalar: unknown, name: string) => unknown, name = ''): unknown {
  if (typeof value !== 'object' || value === null || value instanceof LongInteger) return change(value, name);
  if (Array.isArray(value)) return value.map((item) => mapScalars(item, change, name));
  const inherited = isCredential(name, 'any') ? name : undefined;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, mapScalars(item, change, inherited ?? key)]),
  );
}

export const mapStrings = <T>(value: T, change: (string: string, name: string) => string): T =>
  mapScalars(value, (scalar, name) => (typeof scalar === 'string' ? change(scalar, name) : scalar)) as T;

/** Headers that describe the browser, its cache or the original connection. Each is matched as `name:value`. */
const noiseHeaders = [
  /^(?:host|authority|content-length|transfer-encoding|(?:proxy-)?connection|keep-alive|expect|te|alt-used):/i,
  /^(?:sec-[\w-]+|accept-(?:encoding|language)|origin|referer|priority|dnt|upgrade-insecure-requests):/i,
  /^(?:cache-control|pragma|if-modified-since|postman-token|request-origion|proxy-authorization):/i,
  /^(?:user-agent:(?:Mozilla|Apifox|Postman|Apipost|insomnia|curl|node$|axios|python-|Go-http)|accept:\*\/\*$|if-none-match:(?!\*)|cookie:$)/i,
];
const noiseCookie = /^(?:_ga(?:_\w+)?|_gid|_fbp|Hm_\w+|HMACCOUNT|(?:Idea|Webstorm|Pycharm|Goland)-\w+)=/;

export const basicAuthorization = (account: string): string =>
  `Basic ${Buffer.from(account.includes(':') ? account : `${account}:`).toString('base64')}`;

/** `URL` would normalize the path, and rejects an address without a scheme. */
export function splitUrl(url: string): { account: string | undefined; port: number | undefined; path: string } {
  const [, account, host = '', rest = ''] = /^(?:\w+:\/\/)?(?:([^/?#]*)@)?([^/?#]*)([^#]*)/.exec(url.trim()) ?? [];
  return { account, port: Number(/:(\d+)$/.exec(host)?.[1]) || undefined, path: rest.replace(/^\/?/, '/') };
}

/** Returns the method and path without the parts that may be credentials, or that a shell would interpret. */
export function requestLabel(send: string): string {
  return send
    .replace(/[?;].*/s, '')
    .replace(/(?<=\/)[^/]{20,}/g, (segment) => (segment.split(':').some(looksGenerated) ? '…' : segment))
    .replace(/[$`"!\\\p{Cc}]/gu, '')
    .slice(0, 80);
}

/** @throws HumanError 'bad-request' */
export function toAppRequest({ method, url, headers: given, body }: RawRequest): AppRequest {
  const { account, path } = splitUrl(url);
  if (/^(?!https?:)\w+:\/\//i.test(url) || !/^[a-z]+$/i.test(method) || /\p{Cc}/u.test(path))
    throw badRequest(
      text('The request has no valid HTTP method and URL.', '请求没有有效的 HTTP 方法和 URL。'),
      text(
        'Use a request such as POST http://localhost:8080/orders.',
        '请使用 POST http://localhost:8080/orders 这样的请求。',
      ),
    );
  const headers = usefulHeaders(given);
  if (account && !headers.has('authorization'))
    headers.set('authorization', ['Authorization', basicAuthorization(percentDecoded(account))]);
  const type = headers.get('content-type')?.[1] ?? '';
  const content = body ? contentOf(body, type) : {};
  const isImplied = /^application\/(?:json|x-www-form-urlencoded)(?:; ?charset=utf-8)?$/i.test(type);
  if (isImplied && body && !('body' in content)) headers.delete('content-type');
  const request = {
    send: `${method.toUpperCase()} ${path}`,
    ...(headers.size > 0 && { headers: Object.fromEntries(headers.values()) }),
    ...content,
  };
  return mapStrings(request, toTemplate);
}

/** Returns the headers by their names in lower case. Repeated headers are joined. */
function usefulHeaders(given: readonly Header[]): Map<string, Header> {
  const headers = new Map<string, Header>();
  for (const [name, whole] of given) {
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name) || /\p{Cc}/u.test(whole))
      throw badRequest(
        text('A header contains a character that HTTP does not allow.', '有请求头含有 HTTP 不允许的字符。'),
        text('Write each header on one line, as Name: value.', '请把每个请求头写在一行中，格式为 Name: value。'),
      );
    const key = name.toLowerCase();
    const cookies = key === 'cookie' ? whole.split(/; */).filter((one) => !noiseCookie.test(one)) : undefined;
    const value = cookies?.join('; ') ?? whole;
    if (noiseHeaders.some((pattern) => pattern.test(`${name}:${value}`))) continue;
    const earlier = key === 'content-type' ? undefined : headers.get(key)?.[1];
    headers.set(key, [name, earlier && earlier !== value ? `${earlier}${cookies ? ';' : ','} ${value}` : value]);
  }
  return headers;
}

/** Prefers `json` and `form`, which are easier to edit, unless they would change what is sent. */
function contentOf(body: string, type: string): Pick<AppRequest, 'json' | 'form' | 'body'> {
  if (/^multipart\//i.test(type) && !body.includes('\r')) return { body: body.replaceAll('\n', '\r\n') };
  if (/x-www-form-urlencoded/i.test(type) && body.split('&').every((pair) => /^[^={"]+=/.test(pair))) {
    const pairs = [...new URLSearchParams(body)];
    const form = Object.fromEntries(pairs);
    if (Object.keys(form).length === pairs.length && !pairs.join().includes('\ufffd')) return { form };
  }
  if (!/json/i.test(type) || excessNestingAt(body, maxJsonDepth) !== undefined) return { body };
  try {
    const json = parseExact(body);
    const numbers = body.replace(/"(?:[^"\\]|\\.)*"/g, '').match(/-?\d[\d.eE+-]*/g) ?? [];
    const isExact = numbers.every((digits) => /^-?\d+$/.test(digits) || String(Number(digits)) === digits);
    return isExact && repeatedKeys(body).length === 0 ? { json } : { body };
  } catch {
    return { body };
  }
}
