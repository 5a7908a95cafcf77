/** Renders an invisible run to warm up the JIT compiler. Otherwise the first real run draws several times slower. */
import * as v from 'valibot';
import { toPanel } from '../src/common/protocol/panel-messages.ts';
import { emptyView, type View } from '../src/common/protocol/panel-state.ts';
import { App } from './app.ts';
import { page } from './page.ts';
import { Folds } from './state/collapsed-cards.ts';
import { defaultTab, type Tab } from './state/tabs.ts';

const warmTabs = new Set<Tab>();

const lockTopology = { processes: ['A'], links: ['A>redis'], services: [{ id: 'redis', kind: 'redis', version: '' }] };
const serviceTopology = {
  processes: ['A', 'B'],
  parts: { A: 'caller', B: 'callee' },
  links: ['A>B', 'A>redis', 'B>db'],
  services: [...lockTopology.services, { id: 'db', kind: 'postgres', version: '' }],
};

/**
 * Warms up each diagram's code once, before a lab's first run. The warm-up is synchronous, so the browser never paints
 * its output.
 */
export function warmUp({ lab, run }: View): void {
  const tab = defaultTab(lab);
  if (!lab || warmTabs.has(tab)) return;
  warmTabs.add(tab);
  if (run) return;
  const root = document.body.appendChild(document.createElement('div'));
  const app = new App(root, page, () => {}, new Folds({ getState() {}, setState() {} }));
  const show = (view: object, now: number): void =>
    app.receive(v.parse(toPanel, { type: 'view', message: { type: 'snapshot', seq: 0, now, view } }));
  const chosen = { scene: lab.scenes[0]?.id, client: '' };
  const header = {
    ...{ type: 'run', format: 1, run: '', lab: lab.id, ...chosen, runtime: '', startedAt: new Date().toISOString() },
    ...(tab === 'sequence' ? serviceTopology : lockTopology),
  };
  const events = Array.from({ length: 20 }, (_, i) => (tab === 'sequence' ? order : turn)(10 * i))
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

/** Returns the events for a request that writes to Redis and calls a service, which commits a transaction. */
function order(op: number): object[] {
  const value = { id: `order-${op}` };
  const around = (operation: object, ...inner: object[]): object[] => [
    { type: 'invoke', value, ...operation },
    ...inner,
    { type: 'ok', ...operation },
  ];
  const statements = ['BEGIN', 'INSERT INTO orders VALUES ($1)', 'COMMIT'].flatMap((sql, i) =>
    around({ operation: 'postgres.query', op: op + 4 + i, parent: op + 3, process: 'B', service: 'db', value: [sql] }),
  );
  const state = { type: 'state', owner: null, left: null, value: JSON.stringify(value) };
  const handler = around({ operation: 'open', op: op + 3, parent: op + 2, process: 'B' }, ...statements);
  return around(
    { operation: 'order', op },
    ...around({ operation: 'redis.set', op: op + 1, parent: op, service: 'redis', value: ['lock', state.value] }),
    { ...state, service: 'redis', cause: 'set' },
    ...around({ operation: 'call open', op: op + 2, parent: op, service: 'B' }, ...handler),
    { ...state, service: 'db', key: `orders/${value.id}`, cause: 'insert', by: 'B' },
  );
}
