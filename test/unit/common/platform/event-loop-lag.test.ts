import assert from 'node:assert/strict';
import { LagMonitor, threadCpuTime } from '../../../../src/common/platform/node/event-loop-lag.ts';

/** Keeps this thread busy for `ms` milliseconds of CPU time. */
function work(ms: number): void {
  const end = threadCpuTime() + ms;
  while (threadCpuTime() < end);
}

/** Runs `act`, which blocks the event loop, and returns the lag measurements that the monitor reports. */
async function lagsDuring(act: (monitor: LagMonitor) => void, excludedTime?: () => number): Promise<number[]> {
  const lags: number[] = [];
  const monitor = new LagMonitor((late) => lags.push(late), excludedTime);
  act(monitor);
  await new Promise((resolve) => setTimeout(resolve, 50));
  monitor.end();
  return lags;
}

describe('the event loop lag monitor', () => {
  it('reports a blocked event loop', async () => {
    const [late = 0] = await lagsDuring(() => work(200));
    assert.ok(late >= 150, `${late} ms`);
  });

  it("can exclude the thread's own CPU time", async () => {
    // Another process may preempt this thread. Time spent waiting for the CPU is reported as lag, but time spent
    // running is not.
    const began = performance.now();
    const lags = await lagsDuring(() => work(200), threadCpuTime);
    const waited = performance.now() - began - 200;
    assert.ok(Math.max(0, ...lags) <= waited, `reported ${lags} ms of lag after waiting ${waited} ms`);
  });

  it('reports a pause, unless it is reset afterward', async () => {
    const pause = (): string => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    assert.ok(Math.max(0, ...(await lagsDuring(pause, threadCpuTime))) >= 150);
    let resetAt = 0;
    const lags = await lagsDuring((monitor) => {
      pause();
      monitor.reset();
      resetAt = performance.now();
    }, threadCpuTime);
    // Allow for lag that occurs after the reset, which is possible on a busy machine.
    const since = performance.now() - resetAt;
    assert.ok(Math.max(0, ...lags) <= since, `reported ${lags} ms of lag in the ${since} ms since the reset`);
  });
});
