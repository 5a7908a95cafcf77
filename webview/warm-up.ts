/** Renders an invisible run to warm up the JIT compiler. Otherwise the first real run draws several times slower. */
import * as v from 'valibot';
import { toPanel } from '../src/protocol/panel-messages.ts';
import { emptyView, type View } from '../src/protocol/panel-state.ts';
import { App } from './app.ts';
import { page } from './page.ts';
import { Folds } from './state/collapsed-cards.ts';

let isWarm = false;

/**
 * Warms up the rendering code once, before a lab's first run. The warm-up is synchronous, so the browser never paints
 * its output.
 */
export function warmUp({ lab, run }: View): void {
  if (isWarm || !lab) return;
  isWarm = true;
  if (run) return;
  const root = document.body.appendChild(document.createElement('div'));
  const app = new App(root, page, () => {}, new Folds({ getState() {}, setState() {} }));
  const show = (view: object, now: number): void =>
    app.receive(v.parse(toPanel, { type: 'view', message: { type: 'snapshot', seq: 0, now, view } }));
  const chosen = { scene: lab.scenes[0]?.id, client: '' };
  const header = {
    ...{ type: 'run', format: 1, run: '', lab: lab.id, ...chosen, runtime: '', startedAt: new Date().toISOString() },
    ...{ processes: ['A'], links: ['A>redis'], services: [{ id: 'redis', kind: 'redis', version: '' }] },
  };
  const events = Array.from({ length: 20 }, (_, i) => turn(3 * i))
    .flat()
    .map((event, index) => ({ key: 'lock', process: 'A', ...event, time: index * 1e7, index }));
  show({ ...emptyView, lab, ...chosen, phase: 'running', run: { header, events } }, 1);
  root.getBoundingClientRect();
  root.remove();
  show(emptyView, -1);
}

/** Returns the events for acquiring and releasing a lock once. */
function turn(op: number): object[] {
  const set = { operation: 'redis.set', op: op + 1, parent: op, service: 'redis', value: ['lock'] };
  const state = { type: 'state', service: 'redis', cause: 'set', left: 1e9 };
  return [
    { type: 'invoke', operation: 'acquire', op },
    { type: 'invoke', ...set },
    { ...state, owner: 'A', value: 'A' },
    { type: 'ok', ...set },
    { type: 'ok', operation: 'acquire', op },
    { type: 'invoke', operation: 'release', op: op + 2 },
    { ...state, owner: null, value: null },
    { type: 'ok', operation: 'release', op: op + 2 },
  ];
}
