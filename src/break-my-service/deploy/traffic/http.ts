/** Sends a service file's requests to an instance. Redirects are never followed, so requests stay on this machine. */
import { type Agent, request as httpRequest } from 'node:http';
import { type Text, text } from '../../../common/text/text.ts';
import type { HttpRequest } from '../../setup/service-file/config.ts';
import { stringifyExact } from '../../setup/service-file/exact-json.ts';
import { patterns } from '../../setup/service-file/syntax.ts';
import { expand, expandJson, type Variables } from '../../setup/service-file/variables.ts';
import type { Credentials } from '../isolation/credentials.ts';
import { describeResponse, type HttpResponse } from './response.ts';

/** The number of characters that are kept of a response body. */
const maxBody = 2 ** 20;

export interface HttpTarget {
  readonly host: string;
  readonly port: number;
  readonly agent: Agent;
  /** Learns the credentials in each request and response. */
  readonly credentials?: Credentials;
}

function expandAll(fields: HttpRequest['headers'], variables: Variables): [string, string][] {
  return Object.entries(fields ?? {}).map(([name, value]) => [name, expand(String(value), variables)]);
}

function contentOf({ json, form, body }: HttpRequest, variables: Variables): [type?: string, content?: string] {
  if (json !== undefined) return ['application/json', stringifyExact(expandJson(json, variables))];
  if (form) return ['application/x-www-form-urlencoded', String(new URLSearchParams(expandAll(form, variables)))];
  return body === undefined ? [] : ['text/plain; charset=utf-8', expand(body, variables)];
}

export interface Exchange {
  /** Never rejects. */
  readonly response: Promise<HttpResponse>;
  cancel(reason: string): void;
}

export function startRequest(target: HttpTarget, request: HttpRequest, saved: Variables = {}): Exchange {
  const { host, port, agent, credentials } = target;
  const variables = { ...saved, port };
  const [, method, template = ''] = patterns.request.exec(request.send) ?? [];
  const path = expand(template.trim(), variables, encodeURIComponent).replace(/[^!-~]+/g, (part) =>
    encodeURI(part.toWellFormed()),
  );
  const [type, content] = contentOf(request, variables);
  const headers = expandAll(request.headers, variables);
  credentials?.sent(path, headers, content);
  const { promise: response, resolve } = Promise.withResolvers<HttpResponse>();
  const fail = ({ message }: Error): void => resolve({ status: undefined, headers: {}, body: message });
  const outgoing = httpRequest({ host, port, agent, method, path }, (incoming) => {
    let body = '';
    incoming.setEncoding('utf8').on('data', (chunk: string) => {
      if (body.length < maxBody) body += chunk;
    });
    incoming.on('error', fail).on('end', () => {
      credentials?.received(incoming.headers['set-cookie'], body);
      resolve({ status: incoming.statusCode, headers: incoming.headers, body });
    });
  }).on('error', fail);
  if (type) outgoing.setHeader('Content-Type', type).setHeader('Content-Length', Buffer.byteLength(content ?? ''));
  for (const [name, value] of headers) {
    outgoing.setHeader(name, Buffer.from(value.replace(/\p{Cc}/gu, '')).toString('latin1'));
  }
  outgoing.end(content === undefined ? undefined : Buffer.from(content));
  return { response, cancel: (reason) => void outgoing.destroy(new Error(reason)) };
}

/** Sends a request with a time limit in milliseconds. */
export async function send(
  target: HttpTarget,
  request: HttpRequest,
  limit: number,
  saved?: Variables,
): Promise<HttpResponse> {
  const { response, cancel } = startRequest(target, request, saved);
  const timer = setTimeout(cancel, limit, 'timeout');
  return response.finally(() => clearTimeout(timer));
}

export interface Obstacle {
  readonly reason: Text;
  readonly status?: number | undefined;
}

/** Sends readiness requests, and describes the first that fails. `limit` is in milliseconds. */
export async function readinessObstacle(
  target: HttpTarget,
  ready: readonly string[],
  limit: number,
): Promise<Obstacle | undefined> {
  for (const line of ready) {
    const response = await send(target, { send: line }, limit);
    if (response.status !== undefined && response.status < 400) continue;
    const result = describeResponse(response);
    const reason = text(`${line} failed (${result})`, `${line} 失败（${result}）`);
    return { reason: target.credentials?.json(reason) ?? reason, status: response.status };
  }
  return undefined;
}
