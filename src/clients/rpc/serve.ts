/** Answers other processes of the run: each request is one operation, and several are served side by side. */
import { timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { describeThrown, type Tracer } from '../../instrumentation/tracer.ts';
import { listenOnLoopback } from '../../network/listen.ts';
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
 * Serves the operations of a role on a port of 127.0.0.1 to whoever has the token.
 * @returns the port
 */
export async function serveCalls(role: Role, token: string, tracer: Tracer): Promise<number> {
  // An import would load more than is needed.
  const { createServer } = process.getBuiltinModule('node:http');
  const server = createServer((request, response) => {
    answer(request, role, token, tracer).then(
      (reply) => response.end(JSON.stringify(reply ?? null)),
      (error) => {
        response.statusCode = error instanceof Refused ? error.status : 500;
        response.end(JSON.stringify({ error: describeThrown(error) }));
      },
    );
  });
  const port = await listenOnLoopback(server);
  // It keeps nobody alive: a client ends with the lab process.
  server.unref();
  tracer.onEnd(() => server.close());
  return port;
}

/** @throws Refused; what the operation throws */
async function answer(request: IncomingMessage, role: Role, token: string, tracer: Tracer): Promise<unknown> {
  const { method, headers, url = '' } = request;
  // No page of a browser has any business here.
  if (headers.origin !== undefined) throw new Refused(403, 'Requests of web pages are refused.');
  if (!isSame(headers.authorization, `Bearer ${token}`)) throw new Refused(401, 'The token is not this run’s.');
  if (method !== 'POST') throw new Refused(405, 'Only POST is understood.');
  const operation = decodeURIComponent(url.slice(1));
  const act = Object.hasOwn(role, operation) ? role[operation] : undefined;
  if (!act) throw new Refused(404, `There is no operation '${operation}'.`);
  const asked = await readJson(request).catch((error) => {
    throw new Refused(400, describeThrown(error));
  });
  const parent = Number(headers[parentHeader]);
  return tracer.served({ operation, request: asked, parent: Number.isInteger(parent) ? parent : undefined }, () =>
    act('', asked),
  );
}

function isSame(given: string | undefined, expected: string): boolean {
  const [a, b] = [Buffer.from(given ?? ''), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}
