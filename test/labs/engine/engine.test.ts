import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import type { HistoryEvent, Verdict } from '../../../src/common/protocol/history.ts';
import { applyChange, emptyView, type View, type ViewMessage } from '../../../src/common/protocol/panel-state.ts';
import { HumanError } from '../../../src/common/text/errors.ts';
import { text } from '../../../src/common/text/text.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { ClientGroup } from '../../../src/engine/processes/client-group.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { ManagedNode } from '../../../src/servers/runtimes/managed-server.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { stillRunning, treeOf, untilNone } from '../../support/processes.ts';

const never = new AbortController().signal;

/** The Redis lock lab, with additional clients whose code cannot run. */
const lab: Lab = {
  ...redisLock,
  clients: [
    ...redisLock.clients,
    ...['throws', 'no-default', 'no-release', 'no-such-tool', 'syntax-error', 'missing'].map((id) => ({
      id,
      title: text(id, id),
      file: `../../test/support/unfit/${id}.ts`,
    })),
  ],
};

describe('a run', function () {
  this.timeout(60_000);
  let session: LabSession;
  let view: View = emptyView;
  let seq = -1;
  const watchers = new Set<(event: HistoryEvent) => void>();

  function applyMessage(message: ViewMessage): void {
    if (message.type === 'snapshot') {
      view = structuredClone(message.view);
    } else {
      assert.equal(message.seq, seq + 1, 'sequence numbers should be consecutive');
      for (const change of structuredClone(message.changes)) view = applyChange(view, change);
      for (const change of message.changes) {
        if (change.type === 'events') for (const event of change.events) for (const watch of watchers) watch(event);
      }
    }
    seq = message.seq;
  }

  /** Resolves with the next matching event. */
  function next(matches: (event: HistoryEvent) => boolean): Promise<HistoryEvent> {
    return new Promise((resolve) => {
      const watch = (event: HistoryEvent): void => {
        if (!matches(event)) return;
        watchers.delete(watch);
        resolve(event);
      };
      watchers.add(watch);
    });
  }

  const acquired = (process: string) => (event: HistoryEvent) =>
    event.type === 'ok' && event.operation === 'acquire' && event.process === process;

  beforeEach(async () => {
    session = await testLabSession([lab], { runtime: 'processes' }, applyMessage);
    session.snapshot();
    await session.open(lab.id, never, () => {});
  });

  afterEach(async () => {
    const tree = treeOf(process.pid).filter(({ pid }) => pid !== process.pid);
    await session.close();
    await untilNone('processes are still running', 3000, () => stillRunning(tree));
  });

  it('streams its view as a snapshot followed by batches, ending with the verdict', async () => {
    const earlier = await session.run({ scene: 'one-at-a-time', client: 'reference' }, never);
    const { verdict } = await session.run({ scene: 'one-at-a-time', client: 'reference' }, never);
    const streamed = view;
    session.snapshot();
    assert.deepEqual(streamed, view);
    assert.equal(view.phase, 'ready');
    const [{ file = '', before, ...result } = {}, ...others] = view.results;
    assert.deepEqual(result, { scene: 'one-at-a-time', client: 'reference', outcome: 'holds', expected: true });
    assert.ok(existsSync(file) && others.length === 0, file);
    assert.equal(before, earlier.file);
    assert.deepEqual(view.run?.events.at(-1), verdict);
    assert.deepEqual(
      view.run?.events.map((event) => event.index),
      view.run?.events.map((_, i) => i),
    );
  });

  it('reports a server that is killed mid-scene, and allows the lab to be reopened', async () => {
    const running = session.run({ scene: 'wrong-release', client: 'reference' }, never);
    await next(acquired('A'));
    const server = treeOf(process.pid).find(({ command }) => command.includes('redis-server'));
    assert.ok(server);
    process.kill(server.pid, 'SIGKILL');
    const { verdict } = await running;
    assert.equal(verdict.outcome, 'aborted');
    assert.equal(verdict.reason, 'service-down');
    assert.equal(verdict.expected, false);
    assert.equal(view.services[0]?.state, 'failed');
    await assert.rejects(
      session.run({ scene: 'crash', client: 'naive' }, never),
      (error: HumanError) => error.code === 'not-ready',
    );

    await session.open(lab.id, never, () => {});
    const again = await session.run({ scene: 'one-at-a-time', client: 'reference' }, never);
    assert.equal(again.verdict.outcome, 'holds');
  });

  itInFullSuite('does not blame the code if a server dies as it starts, and the exit is reported late', async () => {
    const { start } = ClientGroup.prototype;
    mock.method(ManagedNode.prototype, 'onDown', () => {});
    mock.method(ClientGroup.prototype, 'start', function () {
      const server = treeOf(process.pid).find(({ command }) => command.includes('redis-server'));
      process.kill(server.pid, 'SIGKILL');
      return start.call(this);
    });
    const mine = join(labsFolder, 'redis-lock/solution.ts');
    const running = session.run({ scene: 'wrong-release', client: 'mine', mine }, never);
    const { verdict } = await running.finally(() => mock.restoreAll());
    assert.deepEqual([verdict.outcome, verdict.reason, verdict.diagnosis], ['aborted', 'service-down', undefined]);
  });

  it('is reported as canceled when it is stopped', async () => {
    const running = session.run({ scene: 'crash', client: 'naive' }, never);
    await next(acquired('A'));
    await session.abort();
    const { verdict } = await running;
    assert.deepEqual([verdict.outcome, verdict.reason], ['aborted', 'cancelled']);
  });

  it("records the learner's faults and heals them when it ends", async () => {
    const running = session.run({ scene: 'crash', client: 'reference' }, never);
    await next(acquired('A'));
    await session.fault('freeze', 'B', true);
    await session.fault('freeze', 'B', false);
    await session.fault('delay', 'B>redis', true);
    await running;
    const faults = (view.run?.events ?? []).filter((event) => event.type === 'fault');
    assert.deepEqual(
      faults.filter(({ by }) => by === 'learner').map(({ fault, phase, target }) => `${phase} ${fault} ${target}`),
      ['begin freeze B', 'end freeze B', 'begin delay B>redis', 'end delay B>redis'],
    );
  });

  it("reads a server's state again after a restart", async () => {
    const running = session.run({ scene: 'crash', client: 'reference' }, never);
    await next(acquired('A'));
    await session.fault('restart', 'redis', true);
    await running;
    const events = view.run?.events ?? [];
    const restarted = events.findIndex(
      (event) => event.type === 'fault' && event.target === 'redis' && event.phase === 'end',
    );
    assert.ok(events.slice(restarted).some((event) => event.type === 'state' && event.value === null));
  });

  it('aborts when the learner kills a client that the scene needs', async () => {
    const running = session.run({ scene: 'one-at-a-time', client: 'reference' }, never);
    const holder = (await next((event) => event.type === 'ok' && event.operation === 'acquire')) as { process: string };
    await session.fault('kill', holder.process, true);
    const { verdict } = await running;
    assert.deepEqual([verdict.outcome, verdict.reason], ['aborted', 'operation-failed']);
    assert.ok(verdict.sentence.en.includes(holder.process), verdict.sentence.en);
  });

  it('rejects a fault that does not apply to its target', async () => {
    const running = session.run({ scene: 'crash', client: 'reference' }, never);
    await next(acquired('A'));
    await assert.rejects(session.fault('cut', 'A', true), (error: HumanError) => error.code === 'no-such-fault');
    await running;
  });

  for (const [client, reason, message] of [
    ['throws', 'threw', /thrown while it loads/],
    ['no-default', 'does-not-fit', /must have a function as its default export/],
    ['no-release', 'does-not-fit', /no method release/],
    [
      'no-such-tool',
      'does-not-fit',
      /does not provide 'zookeeper'\. Available tools: redis, masters, name, pause, refusal\./,
    ],
    ['syntax-error', 'does-not-compile', /syntax-error\.ts:3: .*expected/i],
    ['missing', 'does-not-compile', /Cannot find module/],
  ] as const) {
    it(`explains why a client cannot run: ${client}`, async () => {
      const { verdict } = await session.run({ scene: 'crash', client }, never);
      assert.deepEqual([verdict.outcome, verdict.reason], ['aborted', reason]);
      assert.match(verdict.sentence.en, message);
    });
  }

  it('aborts when another run starts', async () => {
    const first = session.run({ scene: 'crash', client: 'naive' }, never);
    await next(acquired('A'));
    const second = session.run({ scene: 'one-at-a-time', client: 'naive' }, never);
    const verdicts = (await Promise.all([first, second])).map(({ verdict }: { verdict: Verdict }) => verdict.outcome);
    assert.deepEqual(verdicts, ['aborted', 'holds']);
  });

  it('leaves no state behind after a reset', async () => {
    await session.run({ scene: 'one-at-a-time', client: 'naive' }, never);
    await session.reset();
    session.snapshot();
    assert.deepEqual(view.results, []);
    assert.equal(view.run, null);
    const { verdict } = await session.run({ scene: 'one-at-a-time', client: 'naive' }, never);
    assert.equal(verdict.outcome, 'holds');
  });
});

describe('opening a lab', function () {
  this.timeout(60_000);

  it('stops its servers when it is canceled', async () => {
    const session = await testLabSession([redisLock], { runtime: 'processes' });
    const cancel = new AbortController();
    const before = treeOf(process.pid).length;
    const opening = session.open('redis-lock', cancel.signal, () => cancel.abort(new Error('cancelled')));
    await assert.rejects(opening, /cancelled/);
    await untilNone('servers are still running', 3000, () => treeOf(process.pid).slice(before));
    await session.close();
  });

  it('rejects an unknown lab and lists the available labs', async () => {
    const session = await testLabSession([redisLock], { runtime: 'processes' });
    await assert.rejects(
      session.open('redis-luck', never, () => {}),
      (error) =>
        error instanceof HumanError && error.code === 'unknown-lab' && /Available labs: redis-lock/.test(error.message),
    );
  });
});

describe('a server that is too old for a lab', function () {
  this.timeout(60_000);

  it('is rejected before anything runs, with its version, the required version and a download link', async () => {
    const services = redisLock.services.map((service) => ({ ...service, version: '99.1' }));
    const session = await testLabSession([{ ...redisLock, services }], { runtime: 'processes' });
    try {
      await assert.rejects(
        session.open(redisLock.id, never, () => {}),
        {
          code: 'server-too-old',
          message:
            /is running redis \d+\.\d+\.\d+, but this lab needs 99\.1 or later\. Install a newer version from https:\/\/redis\.io/,
        },
      );
    } finally {
      await session.close();
    }
  });
});
