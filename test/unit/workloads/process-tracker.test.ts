import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import type { Stage } from '../../../src/engine/stage/stage.ts';
import type { Unrecorded } from '../../../src/protocol/history.ts';
import { ProcessTracker } from '../../../src/workloads/services/service-search.ts';

describe('a process that dies in its recovery', () => {
  it('is missed until it has recovered from that, too', async () => {
    const listeners: ((event: Unrecorded) => void)[] = [];
    const stage = { listen: listeners.push.bind(listeners) } as unknown as Stage;
    let recovery = Promise.withResolvers<void>();
    const attendance = new ProcessTracker(stage, { A: () => recovery.promise });
    const lives = (phase: 'exit' | 'ready'): void => listeners[0]?.({ type: 'life', time: 0, of: 'A', phase });
    lives('exit');
    const back = attendance.allUp();
    lives('ready');
    lives('exit');
    recovery.resolve();
    await turn();
    assert.equal(attendance.isDown('A'), true);
    recovery = Promise.withResolvers();
    lives('ready');
    recovery.resolve();
    await back;
    assert.equal(attendance.isDown('A'), false);
  });
});

describe('the wait for processes to be quiet', () => {
  const timers = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;

  for (const when of ['before', 'after']) {
    it(`leaves no timer behind where the run is ended ${when} it begins`, async () => {
      const listeners: ((event: Unrecorded) => void)[] = [];
      const listen = (listener: (event: Unrecorded) => void): (() => void) => {
        listeners.push(listener);
        return () => {};
      };
      const run = new AbortController();
      const attendance = new ProcessTracker({
        listen,
        bounds: { limit: 1000, signal: run.signal },
      } as unknown as Stage);
      listeners[0]?.({ type: 'invoke', time: 0, op: 0, process: 'A', operation: 'order' });
      // Mocha's own timer is set by then.
      await turn();
      const before = timers();
      if (when === 'before') run.abort();
      void attendance.waitUntilIdle('A');
      run.abort();
      await turn();
      assert.equal(timers(), before);
    });
  }
});
