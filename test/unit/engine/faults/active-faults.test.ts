/** Tests faults on a server group: partitioning one member, and restarting several together. */
import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../../src/common/protocol/history.ts';
import { HumanError } from '../../../../src/common/text/errors.ts';
import { ActiveFaults } from '../../../../src/engine/faults/active-faults.ts';
import type { ClientGroup } from '../../../../src/engine/processes/client-group.ts';
import { Recorder } from '../../../../src/engine/recording/recorder.ts';
import { Stage } from '../../../../src/engine/stage/stage.ts';
import type { ServerNode } from '../../../../src/servers/runtimes/runtime.ts';

const noop = (): Promise<void> => Promise.resolve();
const unobserved = (_id: string, action: () => Promise<void>): Promise<void> => action();

/** Creates a stub server whose methods do nothing unless overridden. */
function server(id: string, overrides: Partial<ServerNode>): ServerNode {
  return {
    ...{ id, kind: 'zookeeper', version: '1', endpoint: { host: '127.0.0.1', port: 1 }, peers: undefined },
    ...{ kill: noop, restart: noop, pause: noop, resume: noop, stop: noop, onDown: () => {} },
    ...overrides,
  };
}

function faultsOn(nodes: readonly ServerNode[]): { faults: ActiveFaults; recorder: Recorder } {
  const recorder = new Recorder(() => {});
  const targets = {
    clients: new Map(),
    links: new Map(),
    promotions: new Map(),
    revivals: new Map(),
    observers: { duringKill: unobserved, duringRestart: unobserved },
    catchUp: async () => {},
  };
  return {
    faults: new ActiveFaults({ ...targets, nodes: new Map(nodes.map((node) => [node.id, node])) }, recorder),
    recorder,
  };
}

const isRefused = (error: unknown): boolean => error instanceof HumanError && error.code === 'no-such-fault';

describe('faults on a group of servers', () => {
  it('partition a server until the scene ends, and are recorded', async () => {
    const done: string[] = [];
    const peers = {
      cut: async () => void done.push('cut'),
      heal: async () => void done.push('heal'),
    };
    const { faults, recorder } = faultsOn([server('zookeeper-1', { peers })]);
    await faults.begin('cut', 'zookeeper-1', 'scene');
    await faults.begin('cut', 'zookeeper-1', 'learner');
    assert.deepEqual(done, ['cut']);
    await faults.endAll();
    assert.deepEqual(done, ['cut', 'heal']);
    const recorded = recorder.sorted().filter((event: HistoryEvent) => event.type === 'fault');
    assert.deepEqual(
      recorded.map(({ fault, phase, target }) => `${fault} ${target} ${phase}`),
      ['cut zookeeper-1 begin', 'cut zookeeper-1 end'],
    );
  });

  it('are not injected by a scene that keeps running after the run has ended', async () => {
    const peers = { cut: async () => assert.fail('this partition would never be healed'), heal: noop };
    const { faults, recorder } = faultsOn([server('consul-1', { peers })]);
    await faults.endAll();
    await faults.begin('cut', 'consul-1', 'scene');
    assert.deepEqual(recorder.sorted(), []);
  });

  it("do not count a server's restart time toward wait timeouts", async () => {
    const { promise: back, resolve: comeBack } = Promise.withResolvers<void>();
    const { faults, recorder } = faultsOn([server('accounts', { restart: () => back })]);
    await faults.begin('kill', 'accounts', 'scene');
    const healed = faults.end('kill', 'accounts');
    const wait = { what: 'it', limit: 1, signal: new AbortController().signal };
    const met = recorder.until(({ type }) => type === 'fault', wait);
    const unmet = assert.rejects(
      recorder.until(() => false, wait),
      { code: 'scene-stuck' },
    );
    const group = { clients: new Map([['A', {}]]), connects: () => healed } as unknown as ClientGroup;
    const stage = new Stage({ group, faults, recorder, signal: wait.signal, refresh: noop, debugging: false });
    Object.defineProperty(stage, 'bounds', { value: wait });
    const connected = stage.client('A').connects('accounts');
    // Let the original timeout elapse. A separate recorder serves as the timer, because the restart does not extend its
    // deadline. Once this call times out, the earlier calls are also past their original deadlines.
    await assert.rejects(
      new Recorder(() => {}).until(() => false, wait),
      { code: 'scene-stuck' },
    );
    comeBack();
    await Promise.all([healed, met, connected, unmet]);
  });

  it('cannot partition a standalone server', async () => {
    const { faults } = faultsOn([server('redis', {})]);
    await assert.rejects(faults.begin('cut', 'redis', 'scene'), isRefused);
  });

  it('are healed in parallel, because no server is ready until a majority is up', async () => {
    const back = Promise.withResolvers<void>();
    let restarts = 0;
    const restart = (): Promise<void> => {
      restarts += 1;
      if (restarts === 2) back.resolve();
      return back.promise;
    };
    const { faults } = faultsOn([server('zookeeper-1', { restart }), server('zookeeper-2', { restart })]);
    await faults.begin('kill', 'zookeeper-1', 'scene');
    await faults.begin('kill', 'zookeeper-2', 'scene');
    await faults.endAll();
    assert.equal(restarts, 2);
  });

  it('are still healed when healing one of them fails', async () => {
    const healed: string[] = [];
    const broken = new Error('broken');
    const { faults } = faultsOn([
      server('zookeeper-1', { restart: () => Promise.reject(broken) }),
      server('zookeeper-2', { peers: { cut: noop, heal: async () => void healed.push('zookeeper-2') } }),
    ]);
    await faults.begin('kill', 'zookeeper-1', 'scene');
    await faults.begin('cut', 'zookeeper-2', 'scene');
    await assert.rejects(faults.endAll(), broken);
    assert.deepEqual(healed, ['zookeeper-2']);
  });
});
