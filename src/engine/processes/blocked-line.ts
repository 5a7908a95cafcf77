/** Finds where a main thread is blocked. Node's inspector runs on its own thread, so it can interrupt the code. */
import { SourceMap } from 'node:module';
import * as v from 'valibot';
import { clientSourceFile } from '../../common/platform/node/stack-trace.ts';
import type { SourceLine } from '../../common/protocol/history.ts';

/** Timeout for the inspector's response, in milliseconds. */
const limit = 9000;

/** Source: https://chromedevtools.github.io/devtools-protocol/v8/Debugger/ */
const debuggerEvent = v.variant('method', [
  v.object({
    method: v.literal('Debugger.scriptParsed'),
    params: v.object({ scriptId: v.string(), url: v.string(), sourceMapURL: v.optional(v.string(), '') }),
  }),
  v.object({
    method: v.literal('Debugger.paused'),
    params: v.object({
      callFrames: v.array(
        v.object({
          location: v.object({ scriptId: v.string(), lineNumber: v.number(), columnNumber: v.optional(v.number(), 0) }),
        }),
      ),
    }),
  }),
]);

/**
 * Briefly pauses a process to find the line of client code that it is executing.
 * @param inspector The URL of the process's inspector ('ws://127.0.0.1:…').
 * @returns The line, or undefined if no client code is on the stack or the inspector does not respond in time.
 */
export async function findBlockedLine(inspector: string, sourceRoot: string): Promise<SourceLine | undefined> {
  const { promise, resolve } = Promise.withResolvers<SourceLine | undefined>();
  // Node 20 has no built-in WebSocket.
  const { default: WebSocket } = await import('ws');
  const socket = new WebSocket(inspector);
  const timer = setTimeout(() => resolve(undefined), limit);
  const send = (id: number, method: string): void => socket.send(JSON.stringify({ id, method }));
  socket.addEventListener('error', () => resolve(undefined));
  socket.addEventListener('open', () => {
    send(1, 'Debugger.enable');
    send(2, 'Debugger.pause');
  });
  const scripts = new Map<string, { url: string; sourceMapURL: string }>();
  socket.addEventListener('message', ({ data }) => {
    const message = v.safeParse(v.pipe(v.string(), v.parseJson(), debuggerEvent), data);
    if (!message.success) return;
    const { method, params } = message.output;
    if (method === 'Debugger.scriptParsed') {
      if (params.url.startsWith('file:')) scripts.set(params.scriptId, params);
      return;
    }
    send(3, 'Debugger.resume');
    const lines = params.callFrames.map(({ location: { scriptId, lineNumber, columnNumber } }) => {
      const script = scripts.get(scriptId);
      const file = script && clientSourceFile(script.url, sourceRoot);
      return file ? { file, line: originalLine(script.sourceMapURL, lineNumber, columnNumber) + 1 } : undefined;
    });
    resolve(lines.find((line) => line !== undefined));
  });
  const line = await promise;
  clearTimeout(timer);
  socket.close();
  return line;
}

/** Maps a zero-based position in compiled TypeScript to its line in the source. */
function originalLine(sourceMapUrl: string, line: number, column: number): number {
  const [, inline] = sourceMapUrl.split(';base64,');
  if (inline === undefined) return line;
  try {
    const entry = new SourceMap(JSON.parse(Buffer.from(inline, 'base64').toString())).findEntry(line, column);
    return 'originalLine' in entry ? entry.originalLine : line;
  } catch {
    // The learner's build may have produced an invalid source map.
    return line;
  }
}
