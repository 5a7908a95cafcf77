import assert from 'node:assert/strict';
import type { LabInfo } from '../../../src/common/protocol/catalogue.ts';
import type { RunHeader, Verdict } from '../../../src/common/protocol/history.ts';
import type { Change, ViewMessage } from '../../../src/common/protocol/panel-state.ts';
import { applyChange, emptyView } from '../../../src/common/protocol/panel-state.ts';
import { text } from '../../../src/common/text/text.ts';
import { WindowSession } from '../../../src/extension/labs/window-session.ts';
import { outcomeIcon, sceneLine, statusLine } from '../../../src/extension/views/labels-and-icons.ts';

const scene = (id: string, en: string, zh: string): LabInfo['scenes'][number] => ({
  id,
  title: text(en, zh),
  text: text('', ''),
  processes: ['A'],
});
const lab: LabInfo = {
  id: 'redis-lock',
  track: 'locks',
  title: text('Redis lock', 'Redis 锁'),
  summary: text('', ''),
  services: [{ id: 'redis', kind: 'redis' }],
  scenes: [scene('one', 'Mutual exclusion', '互斥'), scene('two', 'Wrong release', '错误的释放')],
  clients: [
    { id: 'naive', title: text('naive', '朴素写法'), file: 'redis-lock/naive.ts' },
    { id: 'reference', title: text('reference', '参考实现'), file: '../patterns/redis-lock.ts' },
  ],
  exercise: { file: 'redis-lock/exercise.ts', solution: 'redis-lock/solution.ts', text: text('', ''), hints: [] },
};
const verdict: Verdict = {
  type: 'verdict',
  index: 9,
  time: 9,
  outcome: 'violated',
  expected: true,
  sentence: text('B and C both held it.', 'B 和 C 同时持有它。'),
  operations: [],
};
let seq = 0;
const batch = (...changes: Change[]): ViewMessage => ({ type: 'batch', seq: ++seq, now: -1, changes });
const opened: Change = {
  type: 'standing',
  standing: { lab, phase: 'ready', results: [] },
};

describe('the window session', () => {
  it('keeps running services in view when another lab is chosen after a failed start', () => {
    const session = new WindowSession();
    const redis = {
      id: 'redis',
      kind: 'redis',
      state: 'ready',
      version: '7',
      runtime: 'external',
      address: 'a:1',
    } as const;
    const services = [redis, { ...redis, id: 'orders', state: 'failed' } as const];
    session.receive(batch({ type: 'standing', standing: { lab: { ...lab, id: 'other' }, phase: 'closed', services } }));
    session.choose({ lab });
    assert.deepEqual(session.state.services, [redis]);
  });

  let session: WindowSession;
  let changes: number;

  beforeEach(() => {
    session = new WindowSession();
    changes = 0;
    session.onChange(() => changes++);
  });

  it("has a history to share only for the selected scene and client, never another lab's", () => {
    const header = { run: 'r1', lab: lab.id, scene: 'one', client: 'naive' };
    session.receive(batch(opened, { type: 'run', header }, { type: 'events', events: [verdict] }));
    session.latestHistory = '/runs/r1.jsonl';
    assert.equal(session.selectedHistory, '/runs/r1.jsonl');
    session.choose({ scene: 'two' });
    assert.equal(session.selectedHistory, undefined);
    session.choose({ lab: { ...lab, id: 'other' }, scene: 'one', client: 'naive', page: 'question' });
    assert.equal(session.selectedHistory, undefined);
  });

  it('neither counts a review as a visit nor names its lab in the status bar', () => {
    session.preselect(lab.id, { client: 'review-abcd' });
    session.receive(
      batch({ type: 'standing', standing: { lab: { ...lab, reviews: [{ id: 'review-abcd' }] }, phase: 'ready' } }),
    );
    assert.deepEqual(session.visitedLabs, []);
    assert.equal(statusLine(session.state, 'en').text, 'Code review · ready');
    session.choose({ client: 'naive' });
    assert.deepEqual(session.visitedLabs, [lab.id]);
  });

  it('tracks the lab state, the run and its verdict', () => {
    session.receive(batch(opened));
    assert.ok(session.open && session.live);
    const header = { run: 'r1', scene: 'one' } as Extract<Change, { type: 'run' }>['header'];
    session.receive(batch({ type: 'run', header }));
    assert.deepEqual([session.header?.run, session.verdict], ['r1', undefined]);
    session.receive(batch({ type: 'events', events: [verdict] }));
    assert.equal(session.verdict, verdict);
  });

  it('keeps the selection during a run in step mode, and has a position only while its challenge is selected', () => {
    session.receive(batch(opened));
    session.choose({ scene: 'two', page: 'challenge', challenge: 'race' });
    const { chosen } = session;
    const header = { run: 'r1', scene: 'step-race', client: 'naive' } as RunHeader;
    const step = { challenge: { id: 'race' } };
    const moved = batch(
      { type: 'run', header },
      { type: 'events', events: [verdict] },
      { type: 'standing', standing: { step } },
    );
    session.receive(moved);
    assert.deepEqual(
      [session.chosen, session.position, session.stepHistory],
      [chosen, step, { header, events: [verdict] }],
    );
    session.closed();
    assert.deepEqual([session.chosen, session.position], [chosen, undefined]);
    session.choose({ scene: 'one' });
    session.receive(moved);
    assert.deepEqual([session.state.scene, session.position, session.stepHistory], ['one', undefined, undefined]);
  });

  it('notifies listeners of a verdict, but not of other run events', () => {
    session.receive(batch(opened));
    const before = changes;
    session.receive(batch({ type: 'events', events: [{ type: 'log', index: 1, time: 1, of: 'A', text: 'x' }] }));
    assert.equal(changes, before);
    session.receive(batch({ type: 'events', events: [verdict] }));
    assert.equal(changes, before + 1);
  });

  it('keeps the selected lab when a lab process starts with no lab open', () => {
    session.choose({ lab });
    session.choose({ client: 'reference' });
    const shown = session.receive({ type: 'snapshot', seq: 5, now: -1, view: emptyView });
    assert.equal(session.live, false);
    assert.ok(shown.type === 'snapshot' && shown.seq === 5);
    assert.deepEqual([shown.view.lab?.id, shown.view.scene, shown.view.client], ['redis-lock', 'one', 'reference']);
  });

  it('keeps the selection when the lab process opens the lab, and forwards it to the panel', () => {
    const chosen = { scene: 'two', client: 'mine', mine: '/w/mine.ts' };
    session.choose({ lab, ...chosen });
    const forwarded = session.receive(batch(opened));
    assert.ok(forwarded.type === 'batch');
    assert.partialDeepStrictEqual(forwarded.changes.reduce(applyChange, emptyView), chosen);
    const resynced = session.receive({ type: 'snapshot', seq, now: -1, view: { ...emptyView, lab } });
    assert.partialDeepStrictEqual(resynced, { view: chosen });
  });

  it('falls back to the first option when the selected one is removed or the lab changes', () => {
    session.choose({ lab, scene: 'two', client: 'mine', mine: '/w/mine.ts' });
    session.receive(batch({ type: 'standing', standing: { lab: { ...lab, scenes: lab.scenes.slice(0, 1) } } }));
    assert.deepEqual(session.chosen, { scene: 'one', client: 'mine', mine: '/w/mine.ts', page: null });
    session.receive(batch({ type: 'standing', standing: { lab: { ...lab, id: 'other' } } }));
    assert.deepEqual(session.chosen, { scene: 'one', client: 'naive', mine: null, page: null });
  });

  it('selects the scene and client of a new run, but does not reselect them on a snapshot', () => {
    const header = { run: 'r1', scene: 'two', client: 'reference' } as RunHeader;
    session.receive(batch(opened, { type: 'run', header }));
    assert.deepEqual(session.chosen, { scene: 'two', client: 'reference', mine: null, page: null });
    session.choose({ scene: 'one' });
    session.receive({ type: 'snapshot', seq, now: -1, view: { ...emptyView, lab, run: { header, events: [] } } });
    assert.equal(session.chosen.scene, 'one');
  });

  it('keeps the lab but no services after the lab process exits', () => {
    session.receive(batch(opened));
    session.choose({ scene: 'two' });
    session.closed();
    assert.deepEqual([session.open, session.live, session.state.lab?.id], [false, false, 'redis-lock']);
    const snapshot = session.snapshot();
    assert.ok(snapshot.type === 'snapshot' && snapshot.view.phase === 'closed' && snapshot.view.scene === 'two');
  });

  it('clears the run when the lab is reset', () => {
    session.receive(batch(opened, { type: 'events', events: [verdict] }));
    session.receive(batch({ type: 'standing', standing: { results: [], run: null } }));
    assert.equal(session.verdict, undefined);
    assert.ok(!('run' in session.state));
  });

  it('starts with the results from earlier windows, and saves each new result', () => {
    const result = { scene: 'two', client: 'naive', outcome: 'violated', expected: true } as const;
    const saved: unknown[] = [];
    session = new WindowSession({ 'redis-lock': [result] }, (results) => saved.push(results));
    session.choose({ lab });
    assert.deepEqual(session.state.results, [result]);
    const another = { ...result, client: 'reference', outcome: 'holds' } as const;
    session.receive(batch({ type: 'standing', standing: { lab, results: [result, another] } }));
    assert.deepEqual(saved.at(-1), { 'redis-lock': [result, another] });
  });

  it('remembers the results of a lab that is no longer the current one', () => {
    const result = { scene: 'two', client: 'naive', outcome: 'violated', expected: true } as const;
    session.receive(batch({ type: 'standing', standing: { lab, phase: 'ready', results: [result] } }));
    session.receive(batch({ type: 'standing', standing: { lab: { ...lab, id: 'other' }, results: [] } }));
    assert.deepEqual(session.resultsOf('redis-lock'), [result]);
  });
});

describe('tree and status bar labels', () => {
  const results = [
    { scene: 'two', client: 'reference', outcome: 'holds', expected: true },
    { scene: 'two', client: 'naive', outcome: 'violated', expected: true },
  ] as const;
  const standing = {
    lab,
    services: [],
    scene: 'two',
    client: 'naive',
    mine: null,
    phase: 'ready',
    results: [...results],
  } as const;

  it("show the icon of a scene's latest result, and each client's outcome", () => {
    const { icon, description, spoken } = sceneLine(lab, 'two', results);
    assert.deepEqual(icon, outcomeIcon('violated'));
    assert.equal(description.en, '✗ naive · ✓ reference');
    assert.equal(description['zh-cn'], '✗ 朴素写法 · ✓ 参考实现');
    assert.equal(spoken.en, 'naive: failed, reference: passed');
    const own = { scene: 'two', client: 'mine', outcome: 'aborted', expected: false } as const;
    assert.equal(sceneLine(lab, 'two', [...results, own]).description.en, '✗ naive · ✓ reference · ? mine');
    assert.equal(sceneLine(lab, 'two', [own]).description['zh-cn'], '? 我的');
    const none = text('', '');
    assert.deepEqual(sceneLine(lab, 'one', results), { icon: outcomeIcon(undefined), description: none, spoken: none });
  });

  it('show the lab, the scene and the result or current activity in the status bar', () => {
    assert.deepEqual(statusLine({ ...standing, services: [], results: [...results] }, 'en'), {
      icon: 'error',
      text: 'Redis lock · Wrong release · failed',
    });
    const running = statusLine({ ...standing, services: [], results: [], phase: 'running' }, 'zh-cn');
    assert.deepEqual(running, { icon: 'sync~spin', text: 'Redis 锁 · 错误的释放 · 运行中' });
    assert.equal(statusLine({ ...standing, services: [], results: [], phase: 'closed' }, 'en'), undefined);
  });
});
