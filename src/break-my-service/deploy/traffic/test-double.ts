/** The built-in test double: a loopback HTTP server that answers from the `routes` of a service file. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Address } from '../../../servers/network/link.ts';
import { listenOnLoopback } from '../../../servers/network/listen.ts';
import type { DoubleRoute } from '../../setup/service-file/config.ts';
import { stringifyExact } from '../../setup/service-file/exact-json.ts';
import { bySpecificity, matchRoute } from '../../setup/service-file/route-patterns.ts';
import { valueAt } from '../../setup/service-file/syntax.ts';
import { expand, expandJson, type Variables } from '../../setup/service-file/variables.ts';
import { type Call, type Callee, replayHeader } from './call.ts';
import { contentOf, keyInHeaders, maxHeaderSize, type RequestHead, readBody, textOf } from './http-messages.ts';
import { type HttpResponse, parsedBody, select } from './response.ts';

interface Reply extends HttpResponse {
  readonly status: number;
}

/** A call that matches a route. */
interface Routed {
  /** The route's key in `routes`. */
  readonly name: string;
  readonly route: DoubleRoute;
  readonly path: string;
  readonly key: string | undefined;
  read(selector: string): unknown;
}

/** Receives a call's method and path after the call has taken effect. The response waits until it resolves. */
type BeforeReply = (call: string, reply: HttpResponse) => Promise<void>;

const maxUnrouted = 20;

const asText = (value: unknown): string =>
  typeof value === 'string' ? value : value == null ? '' : stringifyExact(value);

function failure(status: number, message: string): Reply {
  return { status, headers: { 'content-type': 'application/json' }, body: JSON.stringify({ error: { message } }) };
}

export class TestDouble implements Callee {
  /** The calls that matched no route. They survive a reset, so that none goes unreported. */
  readonly unrouted: Pick<Call, 'method' | 'path'>[] = [];
  /** The routes that have answered with a guess, each with its latest reply. */
  readonly guessed = new Map<string, string>();
  /** Returns a new route for a call that has none. */
  learn: ((call: Pick<Call, 'method' | 'path' | 'body'>) => [string, DoubleRoute] | undefined) | undefined;
  #routes: readonly [string, DoubleRoute][];
  readonly #beforeReply: BeforeReply | undefined;
  readonly #server = createServer({ maxHeaderSize, requireHostHeader: false }, (request, response) => {
    this.#serve(request, response).catch(() => response.destroy());
  }).unref();
  #port = 0;
  /** The calls that took effect, oldest first. */
  #records: (Routed & { readonly reply: Reply })[] = [];
  /** It is above the IDs in typical seed data. It is never reset, because a service may remember IDs between runs. */
  #lastId = 100_000;

  private constructor(routes: Record<string, DoubleRoute>, beforeReply: BeforeReply | undefined) {
    this.#beforeReply = beforeReply;
    this.#routes = Object.entries(routes).sort(([a], [b]) => bySpecificity(a, b));
  }

  static async start(routes: Record<string, DoubleRoute>, beforeReply?: BeforeReply): Promise<TestDouble> {
    const double = new TestDouble(routes, beforeReply);
    double.#port = await listenOnLoopback(double.#server);
    return double;
  }

  get isOutside(): boolean {
    return this.learn !== undefined;
  }

  async address(): Promise<Address> {
    return { host: '127.0.0.1', port: this.#port };
  }

  keyOf(request: IncomingMessage, body: string): string | undefined {
    return this.#route(request, body)?.key;
  }

  answer(request: RequestHead, body: string): Reply {
    const { method = '', url: path = '' } = request;
    const added = this.#route(request, body)
      ? undefined
      : this.learn?.({ method, path, body: contentOf(request, body) });
    if (added) this.#routes = [...this.#routes, added].sort(([a], [b]) => bySpecificity(a, b));
    const call = this.#route(request, body);
    if (!call && this.unrouted.length < maxUnrouted) this.unrouted.push({ method, path });
    const reply = call ? this.#replyTo(call) : failure(501, 'The test double has no such route.');
    if (call?.route.proposed) this.guessed.set(call.name, reply.body);
    return reply;
  }

  reset(): void {
    this.#records = [];
  }

  close(): Promise<void> {
    return new Promise((resolve) => this.#server.close(() => resolve()).closeAllConnections());
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const reply = this.answer(request, textOf(request, await readBody(request)));
    await this.#beforeReply?.(`${request.method} ${request.url}`, reply);
    response.writeHead(reply.status, reply.headers).end(Buffer.from(reply.body));
  }

  #route(request: RequestHead, body: string): Routed | undefined {
    const { method, headers } = request;
    const { path, query } = targetOf(request);
    for (const [name, route] of this.#routes) {
      const parameters = matchRoute(name, `${method} ${path}`);
      if (!parameters) continue;
      const content = contentOf(request, body);
      const read = (selector: string): unknown => {
        if (selector.startsWith('$')) return fieldOf(content, selector);
        const [, part, field = ''] = /^(path|query): *(.+)/.exec(selector) ?? [];
        if (part) return (part === 'path' ? parameters : query).get(field) ?? undefined;
        return select({ status: undefined, headers, body }, selector);
      };
      const { idempotencyKey } = route;
      const key = idempotencyKey ? asText(idempotencyKey === true ? keyInHeaders(request) : read(idempotencyKey)) : '';
      return { name, route, path, key: key || undefined, read };
    }
    return undefined;
  }

  #replyTo(call: Routed): Reply {
    const { name, route, path, key } = call;
    if (Object.entries(route.unavailableFor ?? {}).some(([one, value]) => asText(call.read(one)) === asText(value)))
      return failure(503, 'Service Unavailable');
    const first = key && this.#records.find((one) => one.key === key && one.name === name && one.path === path);
    if (first) return { ...first.reply, headers: { ...first.reply.headers, [replayHeader]: 'true' } };
    const found = route.list ? this.#lookUp(call) : this.#lookUp(call).at(-1);
    if (route.find && found === undefined) return failure(404, 'No such record.');
    const id = ++this.#lastId;
    const variables = variablesFrom((one) => {
      if (one.startsWith('found')) return valueAt(found, one.replace('found', '$'));
      return one === 'id' ? id : call.read(one);
    });
    const { status, json, body } = route;
    const headers = Object.entries(route.headers).map(([header, value]) => [
      header.toLowerCase(),
      Buffer.from(expand(String(value), variables).replace(/\p{Cc}/gu, '')).toString('latin1'),
    ]);
    const [type, content] =
      body === undefined
        ? ['application/json', stringifyExact(json === undefined ? (found ?? {}) : expandJson(json, variables))]
        : ['text/plain; charset=utf-8', expand(body, variables)];
    const reply = { status, headers: { 'content-type': type, ...Object.fromEntries(headers) }, body: content };
    if (status < 400) this.#records.push({ ...call, reply });
    return reply;
  }

  /** A list is not filtered by a value that the call omits. */
  #lookUp({ route: { list, find, where }, read }: Routed): unknown[] {
    const filters = Object.entries(where)
      .map(([selector, template]) => [selector, expandJson(template, variablesFrom(read))] as const)
      .filter(([, value]) => find || value !== null);
    return this.#records
      .filter(({ name }) => name === (list ?? find))
      .filter((record) =>
        filters.every(
          ([selector, value]) =>
            value !== null && asText(select(record.reply, selector) ?? record.read(selector)) === asText(value),
        ),
      )
      .map(({ reply }) => parsedBody(reply));
  }
}

/** A missing value is null. */
function variablesFrom(read: (name: string) => unknown): Variables {
  return new Proxy({}, { get: (_, name) => read(String(name)) ?? null });
}

function targetOf({ url = '' }: RequestHead): { path: string; query: URLSearchParams } {
  const [path = ''] = url.split('?', 1);
  return { path, query: new URLSearchParams(url.slice(path.length)) };
}

/** A form writes the field '$.metadata.order' as 'metadata[order]'. The field '$.metadata' is then an object. */
function fieldOf(content: unknown, selector: string): unknown {
  const value = valueAt(content, selector);
  if (value !== undefined || !(content instanceof Object)) return value;
  // Some APIs put a JSON document in one field.
  const [, outer = '', rest = ''] = /^\$\.([^.[]+)([.[].+)/.exec(selector) ?? [];
  const embedded = valueAt(content, `$.${outer}`);
  if (typeof embedded === 'string') return valueAt(parsedBody({ body: embedded }), `$${rest}`);
  const name = selector.slice(2).replace(/\.([^.[]+)/g, '[$1]');
  const fields = new Map(Object.entries(content));
  const inner = [...fields].flatMap(([key, one]) =>
    key.startsWith(`${name}[`) ? [[key.slice(name.length + 1).replace(']', ''), one]] : [],
  );
  return inner.length > 0 ? Object.fromEntries(inner) : fields.get(name);
}
