import assert from 'node:assert/strict';
import { retryUntilReady, until } from '../../../../src/common/platform/timeouts.ts';

describe('waiting for a condition', () => {
  it('returns the first truthy result', async () => {
    const results = [0, '', 'ready', 'later'];
    assert.equal(await until(async () => results.shift(), { pause: 1 }), 'ready');
  });

  it('checks once even if no time is left', async () => {
    assert.deepEqual(await Promise.all([1, 0].map((one) => until(() => one, { pause: 1, limit: -1 }))), [1, undefined]);
  });

  it("ends with the signal's reason, during a check or a pause", async () => {
    for (const result of [new Promise(() => {}), false]) {
      const stop = new AbortController();
      const waiting = until(() => result, { pause: 600_000, signal: stop.signal });
      setImmediate(() => stop.abort(new Error('stopped')));
      await assert.rejects(waiting, /stopped/);
    }
  });

  it('retries a failure until it succeeds, is fatal or reaches the limit', async () => {
    const failing = (times: number) => async () => (times-- > 0 ? assert.fail('refused') : 0);
    assert.equal(await retryUntilReady(new AbortController().signal, 1, failing(2)), 0);
    await assert.rejects(retryUntilReady(0, 1, failing(1)), /refused/);
    await assert.rejects(
      retryUntilReady(60_000, 1, failing(1), () => new Error('fatal')),
      /fatal/,
    );
  });
});
