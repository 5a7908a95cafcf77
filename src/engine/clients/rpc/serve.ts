/**
 * Serves calls from the other processes in a run. Each request is one operation, and requests are handled concurrently.
 */
import { timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { describeThrown } from '../../../servers/instrumentation/recorded-values.ts';
import type { Tracer } from '../../../servers/instrumentation/tracer.ts';
import { listenOnLoopback } from '../../../servers/network/listen.ts';
import { readJson } from '../json-body.ts';
import type { Role } from '../roles/role.ts';
import { parentHeader } from './call.ts';

class Refused extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/**
 * Serves a role's operations on 127.0.0.1. Callers must present the token.
 * @returns the port
 */
export async function serveCalls(role: Role, token: string, tracer: Tracer): Promise<number> {
  // Importing node:http would also load exports that are not needed.
  const { createServer } = process.getBuiltinModule('node:http');
  const server = createServer((request, response) => {
    handleRequest(request, role, token, tracer).then(
      (reply) => response.end(JSON.stringify(reply ?? null)),
      (error) => {
        response.statusCode = error instanceof Refused ? error.status : 500;
        response.end(JSON.stringify({ error: describeThrown(error) }));
      },
    );
  });
  const port = await listenOnLoopback(server);
  // The server must not keep the client alive after the lab process exits.
  server.unref();
  tracer.onEnd(() => server.close().closeAllConnections());
  return port;
}

/** @throws Refused if the request is invalid, or any error from the operation. */
async function handleRequest(request: IncomingMessage, role: Role, token: string, tracer: Tracer): Promise<unknown> {
  const { method, headers, url = '' } = request;
  // Reject requests from browsers, which send an Origin header.
  if (headers.origin !== undefined) throw new Refused(403, 'Requests from web pages are not allowed.');
  if (!isSame(headers.authorization, `Bearer ${token}`)) throw new Refused(401, 'The token is not valid for this run.');
  if (method !== 'POST') throw new Refused(405, 'Only POST is supported.');
  const operation = decodeURIComponent(url.slice(1));
  const act = Object.hasOwn(role, operation) ? role[operation] : undefined;
  if (!act) throw new Refused(404, `Unknown operation '${operation}'.`);
  const payload = await readJson(request).catch((error) => {
    throw new Refused(400, describeThrown(error));
  });
  const ids = /^(\d+) (\d+)$/.exec(String(headers[parentHeader]));
  const call = ids ? { op: Number(ids[1]), request: Number(ids[2]) } : undefined;
  return tracer.served({ operation, payload, call }, () => act('', payload));
}

function isSame(given: string | undefined, expected: string): boolean {
  const [a, b] = [Buffer.from(given ?? ''), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}
