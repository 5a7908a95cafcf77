import assert from 'node:assert/strict';
import { LagMonitor, threadCpuTime } from '../../../src/platform/node/event-loop-lag.ts';

/** Keeps this thread busy for so long, ms. */
function work(ms: number): void {
  const end = threadCpuTime() + ms;
  while (threadCpuTime() < end);
}

/** The delays that are told while `act` keeps the thread from its turns. */
async function toldOf(act: (turns: LagMonitor) => void, excused?: () => number): Promise<number[]> {
  const notify: number[] = [];
  const turns = new LagMonitor((late) => notify.push(late), excused);
  act(turns);
  await new Promise((resolve) => setTimeout(resolve, 50));
  turns.end();
  return notify;
}

describe('turns of a thread', () => {
  it('that come too late are told', async () => {
    const [late = 0] = await toldOf(() => work(200));
    assert.ok(late >= 150, `${late} ms`);
  });

  it('are not late by the thread’s own work', async () => {
    // Another process may have the processor meanwhile: what was waited for that is told, the work is not.
    const began = performance.now();
    const notify = await toldOf(() => work(200), threadCpuTime);
    const waited = performance.now() - began - 200;
    assert.ok(Math.max(0, ...notify) <= waited, `${notify} ms told, ${waited} ms waited`);
  });

  it('are late when it stands still, unless that was meant', async () => {
    const stand = (): string => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    assert.ok(Math.max(0, ...(await toldOf(stand, threadCpuTime))) >= 150);
    let forgiven = 0;
    const notify = await toldOf((turns) => {
      stand();
      turns.reset();
      forgiven = performance.now();
    }, threadCpuTime);
    // What a busy machine adds after that is told, too.
    const since = performance.now() - forgiven;
    assert.ok(Math.max(0, ...notify) <= since, `${notify} ms told, ${since} ms since`);
  });
});
