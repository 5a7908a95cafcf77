/** Consul's HTTP API as a client's code is handed it: each request is told to the tracer, and is sent once. */

import type { Tracer } from '../../instrumentation/tracer.ts';
import type { Consul, ConsulFailure, ConsulReply } from '../../learner-api/api.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';

// An import of it would load all that it offers, WebSockets too, which takes longer than all the rest of a client.
const { request: open } = process.getBuiltinModule('node:http');

/** A server that has no leader says so within this, ms; one that is frozen says nothing. */
const limit = 10_000;

class ConsulError extends Error implements ConsulFailure {
  readonly status: number | undefined;

  constructor(message: string, status?: number) {
    super(message);
    this.status = status;
  }
}

/** HTTP has no session: there is nothing to begin until something is asked for. */
export async function connect(link: ClientLink, tracer: Tracer, service: string): Promise<Consul> {
  const ask = <Body>(method: 'GET' | 'PUT', path: string, body?: unknown): Promise<ConsulReply<Body>> =>
    tracer.command<ConsulReply<Body>>(
      {
        operation: `consul.${method.toLowerCase()}`,
        service,
        args: body === undefined ? [path] : [path, body],
        told: (reply) => reply.body,
        // After any other error a write may have been committed, or may be yet.
        refused: (error) => method === 'GET' || [400, 403, 404].includes((error as ConsulError).status ?? 0),
      },
      () => send<Body>(link, service, method, path, body),
    );
  return {
    get: (path) => ask('GET', path),
    put: (path, body) => ask('PUT', path, body),
  };
}

/** @throws ConsulError */
function send<Body>(
  { host, port }: ClientLink,
  service: string,
  method: string,
  path: string,
  body: unknown,
): Promise<ConsulReply<Body>> {
  const { promise, resolve, reject } = Promise.withResolvers<ConsulReply<Body>>();
  const unanswered = ({ message }: Error): void => reject(new ConsulError(`${service} did not answer (${message}).`));
  // A connection for each: one that is kept may be closed by the other side just when it is used again.
  const asking = open({ host, port, method, path, agent: false });
  const timer = setTimeout(() => asking.destroy(new Error(`no reply within ${limit} ms`)), limit);
  asking.once('error', unanswered);
  asking.once('response', async (response) => {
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
      else unanswered(error as Error);
    }
  });
  asking.end(body === undefined ? undefined : JSON.stringify(body));
  return promise.finally(() => clearTimeout(timer));
}
