/** The response to an HTTP request, and the ways to read it. */

import type { IncomingHttpHeaders } from 'node:http';
import { parseExact } from '../../setup/service-file/exact-json.ts';
import { regexOf, valueAt } from '../../setup/service-file/syntax.ts';

export interface HttpResponse {
  /**
   * Undefined if no complete response arrived. `body` then describes the error. If the body reports a failure, this is
   * the status that the failure stands for.
   */
  readonly status: number | undefined;
  /** Set if the body reports a failure. `detail` names the field, as in 'code 401'. */
  readonly failure?: { readonly httpStatus: number; readonly detail: string };
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Returns a JSON body as a value, and any other body as text. */
export function parsedBody({ body }: Pick<HttpResponse, 'body'>): unknown {
  try {
    return parseExact(body);
  } catch {
    return body;
  }
}

/** Returns the part of a response that a selector names. */
export function select(response: HttpResponse, selector: string): unknown {
  if (selector.startsWith('$')) return valueAt(parsedBody(response), selector);
  if (selector === 'status') return response.status;
  const match = regexOf(selector)?.exec(response.body);
  if (match !== undefined) return match?.[1] ?? match?.[0];
  const name = selector.slice(selector.indexOf(':') + 1).trim();
  if (selector.startsWith('header:')) return response.headers[name.toLowerCase()]?.toString();
  const cookie = response.headers['set-cookie']?.findLast((one) => one.startsWith(`${name}=`));
  return cookie?.slice(name.length + 1).split(';')[0];
}

/** Formats a response for a message, such as '404 Not found'. */
export function describeResponse({ status, failure, body }: HttpResponse): string {
  const content = (/^\s*</.test(body) ? body.slice(0, 5000).replace(/<head>.*?<\/head>|<[^<>]*>|&nbsp;/gs, ' ') : body)
    .replace(/\s+/g, ' ')
    .trim();
  return `${failure?.httpStatus ?? status ?? ''} ${content.length > 120 ? `${content.slice(0, 120)}…` : content}`.trim();
}
