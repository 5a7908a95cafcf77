import assert from 'node:assert/strict';
import { ProcessTracker } from '../../../../src/engine/search/workload/process-tracker.ts';
import type { Operation, Stage } from '../../../../src/engine/stage/stage.ts';

describe('a supervised service', () => {
  it('is restarted until an outage ends', async function () {
    this.timeout(30_000);
    const stage = { listen: () => () => {}, signal: new AbortController().signal } as unknown as Stage;
    const recovered = Promise.withResolvers<number>();
    let starts = 0;
    new ProcessTracker(stage).keepRunning('producer', () => {
      if (++starts > 10) recovered.resolve(starts);
      return { op: starts, done: Promise.resolve({ type: starts > 10 ? 'ok' : 'info' }) } as Operation;
    });
    assert.equal(await recovered.promise, 11);
  });
});
