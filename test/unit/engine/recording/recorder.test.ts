import assert from 'node:assert/strict';
import type { HistoryEvent, Unrecorded } from '../../../../src/common/protocol/history.ts';
import type { HumanError } from '../../../../src/common/text/errors.ts';
import { Recorder } from '../../../../src/engine/recording/recorder.ts';

const never = new AbortController().signal;

function line(time: number, text: string): Unrecorded {
  return { type: 'log', time, of: 'A', text };
}

function logged(text: string): (event: Unrecorded) => boolean {
  return (event) => event.type === 'log' && event.text === text;
}

describe('the recorder', () => {
  it('numbers events by timestamp rather than arrival order', () => {
    const settled: HistoryEvent[] = [];
    const recorder = new Recorder((events) => settled.push(...events));
    recorder.record(line(30, 'third'));
    recorder.record(line(10, 'first'));
    recorder.record(line(20, 'second'));
    recorder.settle();
    assert.deepEqual(
      settled.map((event) => [event.index, (event as { text: string }).text]),
      [
        [0, 'first'],
        [1, 'second'],
        [2, 'third'],
      ],
    );
  });

  it('sorts late events by timestamp', () => {
    const recorder = new Recorder(() => {});
    recorder.record(line(30, 'early'));
    recorder.settle();
    recorder.record(line(10, 'late'));
    assert.deepEqual(
      recorder.sorted().map((event) => [event.index, event.time]),
      [
        [1, 10],
        [0, 30],
      ],
    );
  });

  it('resolves a wait as soon as the event arrives, and ignores events before a mark', async () => {
    const recorder = new Recorder(() => {});
    const pending = recorder.until(logged('x'), { what: 'x', limit: 1000, signal: never });
    recorder.record(line(1, 'x'));
    await pending;
    const mark = recorder.mark();
    await assert.rejects(
      recorder.until(logged('x'), { what: 'x again', limit: 1, signal: never, after: mark }),
      (error: HumanError) => error.code === 'scene-stuck' && error.message.includes('x again'),
    );
    await recorder.until(logged('x'), { what: 'x', limit: 1, signal: never, after: 0 });
  });

  it("rejects a wait with the signal's abort reason", async () => {
    const recorder = new Recorder(() => {});
    const controller = new AbortController();
    const wait = recorder.until(logged('x'), { what: 'x', limit: 1000, signal: controller.signal });
    controller.abort(new Error('stopped'));
    await assert.rejects(wait, /stopped/);
    await assert.rejects(recorder.until(logged('x'), { what: 'x', limit: 1000, signal: controller.signal }), /stopped/);
  });
});
