/** A fake lab process for testing the host's side of the protocol. The requested lab ID selects its behavior. */
import type { LabProcessMessage, Request } from '../../../src/common/protocol/lab-process-messages.ts';
import { emptyView } from '../../../src/common/protocol/panel-state.ts';
import { text } from '../../../src/common/text/text.ts';

const send = (message: LabProcessMessage): void => void process.send?.(message);
const waiting = new Set<number>();

const open: Readonly<Record<string, (id: number) => void>> = {
  progresses: (id) => {
    send({ type: 'progress', id, text: text('half way', '一半'), fraction: 0.5 });
    send({ type: 'view', message: { type: 'snapshot', seq: 1, now: -1, view: emptyView } });
    send({ type: 'log', level: 'warn', text: 'a line' });
    send({ type: 'result', id, result: process.pid });
  },
  debugs: (id) => {
    send({ type: 'debugger', id: id - 1, process: 'B', port: 1 });
    send({ type: 'debugger', id, process: 'A', port: 4711 });
    send({ type: 'result', id, result: 'over' });
  },
  obeys: (id) => send({ type: 'result', id, result: undefined }),
  refuses: (id) => send({ type: 'error', id, error: { code: 'no-engine', text: text('No engine.', '没有引擎。') } }),
  dies: () => process.exit(7),
  waits: (id) => void waiting.add(id),
  babbles: (id) => {
    process.send?.({ type: 'view', message: { type: 'batch', seq: 'one' } });
    process.send?.('hello');
    send({ type: 'result', id, result: 'still here' });
  },
};

process.on('message', (request: Request) => {
  if (request.method === 'open') return open[request.lab]?.(request.id);
  if (request.method === 'search') {
    // The program stands for the path that a runtime reports for the learner's file.
    const place = { process: 'A', during: 'release', side: 'after', command: 'GET', trials: [] };
    const places = [{ ...place, line: { file: request.program, line: 4 } }];
    return send({ type: 'result', id: request.id, result: { found: false, seed: 1, tries: 1, ms: 1, places } });
  }
  if (request.method === 'snapshot') return send({ type: 'result', id: request.id, result: 'loaded' });
  if (request.method === 'cancel' && waiting.has(request.request)) {
    send({ type: 'error', id: request.request, error: { code: 'cancelled', text: text('Canceled.', '已取消。') } });
  }
});
process.on('disconnect', () => process.exit(0));
