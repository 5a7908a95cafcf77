/**
 * Forwards a program's calls to other processes. The gateway uses HTTP, because every language can send a blocking
 * POST.
 */
import { randomBytes } from 'node:crypto';
import { describeThrown } from '../../instrumentation/tracer.ts';
import type { Call, CallFailure } from '../../learner-api/api.ts';
import { listenOnLoopback } from '../../network/listen.ts';
import { readJson } from '../json-body.ts';
import type { OperationTracker } from './operation-tracker.ts';

/**
 * Starts the gateway and returns its secret URL, to which the program appends `/<process>/<operation>?id=<request ID>`.
 */
export async function startCallGateway(call: Call, tasks: OperationTracker): Promise<string> {
  const secret = randomBytes(24).toString('base64url');
  const server = process.getBuiltinModule('node:http').createServer(async (request, response) => {
    const [, given, to = '', operation = '', id] =
      /^\/([^/]+)\/([^/]+)\/([^/?]+)(?:\?id=(\d+))?$/.exec(request.url ?? '') ?? [];
    const respond = (status: number, body: unknown): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body ?? null));
    if (given !== secret) return respond(404, { error: 'POST to CALL_URL/<process>/<operation>?id=<id>.' });
    try {
      const payload = await readJson(request);
      respond(200, await tasks.withinRequest(Number(id), () => call(to, operation, payload)));
    } catch (error) {
      const { answered } = error as Partial<CallFailure>;
      respond(answered === undefined ? 400 : answered ? 500 : 504, { error: describeThrown(error) });
    }
  });
  return `http://127.0.0.1:${await listenOnLoopback(server.unref())}/${secret}`;
}
