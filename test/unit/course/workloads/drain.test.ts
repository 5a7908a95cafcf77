import assert from 'node:assert/strict';
import { drain } from '../../../../src/course/workloads/messaging/drain.ts';
import type { Stage } from '../../../../src/engine/stage/stage.ts';

function stageWith(skipTime: () => unknown): Stage {
  const idle = { history: () => [], refreshState: async () => {} };
  return { ...idle, canSkipTimers: true, bounds: { limit: 60_000 }, skipTime } as unknown as Stage;
}

describe('draining messages before a check', () => {
  it('outlasts its stall timeout while messages are being consumed', async () => {
    let left = 2;
    assert.ok(await drain(stageWith(assert.fail), () => left, { stallTimeout: 0, nudge: async () => left-- }));
  });

  it("skips time to end a consumer's backoff", async () => {
    let left = 1;
    const stage = stageWith(() => left--);
    assert.ok(await drain(stage, () => left, { stallTimeout: 60_000 }));
  });

  it('gives up when the consumer makes no progress', async () => {
    assert.equal(await drain(stageWith(assert.fail), () => 1, { stallTimeout: 0 }), false);
  });
});
