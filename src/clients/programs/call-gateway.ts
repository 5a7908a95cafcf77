/** Puts a program's calls through to other processes: every language can POST and wait. */
import { randomBytes } from 'node:crypto';
import { describeThrown } from '../../instrumentation/tracer.ts';
import type { Call, CallFailure } from '../../learner-api/api.ts';
import { listenOnLoopback } from '../../network/listen.ts';
import { readJson } from '../json-body.ts';
import type { OperationTracker } from './operation-tracker.ts';

/** @returns the address, which only the program knows; `/<process>/<operation>?id=<what it was asked>` follows */
export async function startCallGateway(call: Call, tasks: OperationTracker): Promise<string> {
  const secret = randomBytes(24).toString('base64url');
  const server = process.getBuiltinModule('node:http').createServer(async (request, response) => {
    const [, given, to = '', operation = '', id] =
      /^\/([^/]+)\/([^/]+)\/([^/?]+)(?:\?id=(\d+))?$/.exec(request.url ?? '') ?? [];
    const answer = (status: number, body: unknown): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body ?? null));
    if (given !== secret) return answer(404, { error: 'POST to CALL_URL/<process>/<operation>?id=<id>.' });
    try {
      const asked = await readJson(request);
      answer(200, await tasks.withinRequest(Number(id), () => call(to, operation, asked)));
    } catch (error) {
      const { answered } = error as Partial<CallFailure>;
      answer(answered === undefined ? 400 : answered ? 500 : 504, { error: describeThrown(error) });
    }
  });
  return `http://127.0.0.1:${await listenOnLoopback(server.unref())}/${secret}`;
}
