/** Puts a program's calls through to other processes: every language can POST and wait. */
import { randomBytes } from 'node:crypto';
import { listenOnLoopback } from '../../network/listen.ts';
import type { Call, CallFailure } from '../api.ts';
import { readJson } from '../json.ts';
import { messageOf } from '../tracer.ts';
import type { Tasks } from './tasks.ts';

/** @returns the address, which only the program knows; `/<process>/<operation>?id=<what it was asked>` follows */
export async function exchange(call: Call, tasks: Tasks): Promise<string> {
  const secret = randomBytes(24).toString('base64url');
  const server = process.getBuiltinModule('node:http').createServer(async (request, response) => {
    const [, given, to = '', operation = '', id] =
      /^\/([^/]+)\/([^/]+)\/([^/?]+)(?:\?id=(\d+))?$/.exec(request.url ?? '') ?? [];
    const answer = (status: number, body: unknown): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body ?? null));
    if (given !== secret) return answer(404, { error: 'POST to CALL_URL/<process>/<operation>?id=<id>.' });
    try {
      const asked = await readJson(request);
      answer(200, await tasks.withinAsked(Number(id), () => call(to, operation, asked)));
    } catch (error) {
      const { answered } = error as Partial<CallFailure>;
      answer(answered === undefined ? 400 : answered ? 500 : 504, { error: messageOf(error) });
    }
  });
  return `http://127.0.0.1:${await listenOnLoopback(server.unref())}/${secret}`;
}
