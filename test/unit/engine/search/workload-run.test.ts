import assert from 'node:assert/strict';
import { WorkloadRun } from '../../../../src/engine/search/workload/workload-run.ts';

/** Runs a workload whose checks return the given results in order. Returns the number of requests that it sent. */
async function requestsSent(...results) {
  let sent = 0;
  const stage = {
    signal: new AbortController().signal,
    listen: () => () => {},
    history: () => [],
    refreshState: async () => {},
  };
  const workload = {
    inputs: { ordinary: { generate: (n) => n } },
    horizon: 0,
    contract: {},
    start: () => ({ send: async () => sent++ }),
  };
  const check = () => results.shift() ?? { outcome: 'holds' };
  await new WorkloadRun(stage, { workload, check, tested: [], supervised: [] }, { seed: 1, faults: [] }).run();
  return sent;
}

describe('a workload run', () => {
  const unfinished = { outcome: 'violated', name: 'left-open' };

  it('continues if background work finishes just after the workload has settled', async () => {
    assert.equal(await requestsSent(unfinished), 2);
  });

  it('ends if the work is still unfinished when the processes are idle', async () => {
    assert.equal(await requestsSent(unfinished, unfinished), 1);
  });

  it('ends at once after a violation that later work cannot undo', async () => {
    assert.equal(await requestsSent({ outcome: 'violated', name: 'duplicate-effect' }), 1);
  });
});
