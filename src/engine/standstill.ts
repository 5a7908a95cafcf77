/** Where a main thread stands that answers nobody: Node's inspector runs on a thread of its own and can interrupt it. */
import * as v from 'valibot';
import { labsFolder } from '../paths.ts';
import type { SourceLine } from '../protocol/history.ts';
import { ownFile } from '../source-line.ts';

/** Longest that the answer may take, ms. */
const limit = 9000;

/** Source: https://chromedevtools.github.io/devtools-protocol/v8/Debugger/ */
const told = v.variant('method', [
  v.object({ method: v.literal('Debugger.scriptParsed'), params: v.object({ scriptId: v.string(), url: v.string() }) }),
  v.object({
    method: v.literal('Debugger.paused'),
    params: v.object({
      callFrames: v.array(v.object({ location: v.object({ scriptId: v.string(), lineNumber: v.number() }) })),
    }),
  }),
]);

/**
 * The line of the client's own code that a process is in, from the address of its inspector ('ws://127.0.0.1:…'); it is
 * stopped for an instant. undefined when it is in none, or does not say in time.
 */
export async function standsAt(inspector: string): Promise<SourceLine | undefined> {
  const { promise, resolve } = Promise.withResolvers<SourceLine | undefined>();
  const socket = new WebSocket(inspector);
  const timer = setTimeout(() => resolve(undefined), limit);
  const ask = (id: number, method: string): void => socket.send(JSON.stringify({ id, method }));
  socket.addEventListener('error', () => resolve(undefined));
  socket.addEventListener('open', () => {
    ask(1, 'Debugger.enable');
    ask(2, 'Debugger.pause');
  });
  const scripts = new Map<string, string>();
  socket.addEventListener('message', ({ data }) => {
    const message = v.safeParse(v.pipe(v.string(), v.parseJson(), told), data);
    if (!message.success) return;
    const { method, params } = message.output;
    if (method === 'Debugger.scriptParsed') {
      if (params.url.startsWith('file:')) scripts.set(params.scriptId, params.url);
      return;
    }
    ask(3, 'Debugger.resume');
    const lines = params.callFrames.map(({ location: { scriptId, lineNumber } }) => {
      const url = scripts.get(scriptId);
      const file = url && ownFile(url, labsFolder);
      return file ? { file, line: lineNumber + 1 } : undefined;
    });
    resolve(lines.find((line) => line !== undefined));
  });
  const line = await promise;
  clearTimeout(timer);
  socket.close();
  return line;
}
