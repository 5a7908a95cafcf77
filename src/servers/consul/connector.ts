/** The Consul HTTP client passed to the code under test. Every request is traced and is never retried. */

import type { Consul, ConsulFailure, ConsulReply } from '../../common/learner-api/api.ts';
import type { ClientLink } from '../../common/protocol/client-messages.ts';
import type { Tracer } from '../instrumentation/tracer.ts';

// An `import` of node:http would eagerly load every export, including WebSocket. Loading those exports would more than
// double the client's startup time.
const { request: open } = process.getBuiltinModule('node:http');

/**
 * Request timeout in milliseconds. A server without a leader returns an error sooner; a frozen server never responds.
 */
const limit = 10_000;

class ConsulError extends Error implements ConsulFailure {
  readonly status: number | undefined;

  constructor(message: string, status?: number) {
    super(message);
    this.status = status;
  }
}

/** Creates the client. HTTP has no session, so no connection is opened until the first request. */
export async function connect(link: ClientLink, tracer: Tracer, service: string): Promise<Consul> {
  const sendTraced = <Body>(method: 'GET' | 'PUT', path: string, body?: unknown): Promise<ConsulReply<Body>> =>
    tracer.command<ConsulReply<Body>>(
      {
        operation: `consul.${method.toLowerCase()}`,
        service,
        args: body === undefined ? [path] : [path, body],
        recorded: (reply) => reply.body,
        // Only these status codes prove that a write failed. After any other error, the write may have committed or may
        // still commit.
        refused: (error) => method === 'GET' || [400, 403, 404].includes((error as ConsulError).status ?? 0),
      },
      () => send<Body>(link, service, method, path, body),
    );
  return {
    get: (path) => sendTraced('GET', path),
    put: (path, body) => sendTraced('PUT', path, body),
  };
}

/** @throws ConsulError if the server returns an error or does not respond. */
function send<Body>(
  { host, port }: ClientLink,
  service: string,
  method: string,
  path: string,
  body: unknown,
): Promise<ConsulReply<Body>> {
  const { promise, resolve, reject } = Promise.withResolvers<ConsulReply<Body>>();
  const onNoResponse = ({ message }: Error): void =>
    reject(new ConsulError(`${service} did not respond (${message}).`));
  // Each request uses a new connection, because the server could close a keep-alive connection just as it is reused.
  const request = open({ host, port, method, path, agent: false });
  const timer = setTimeout(() => request.destroy(new Error(`no reply within ${limit} ms`)), limit);
  request.once('error', onNoResponse);
  request.once('response', async (response) => {
    try {
      const text = (await response.setEncoding('utf8').toArray()).join('');
      const { statusCode = 0, headers } = response;
      if (statusCode !== 200) throw new ConsulError(text.trim() || `HTTP ${statusCode}`, statusCode);
      resolve({
        body: JSON.parse(text) as Body,
        knownLeader: headers['x-consul-knownleader'] === 'true',
        lastContact: Number(headers['x-consul-lastcontact'] ?? 0),
      });
    } catch (error) {
      if (error instanceof ConsulError) reject(error);
      else onNoResponse(error as Error);
    }
  });
  request.end(body === undefined ? undefined : JSON.stringify(body));
  return promise.finally(() => clearTimeout(timer));
}
