import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { RunModel } from '../../../webview/model/run-model.ts';
import { eventAt, Playback, stepFrom } from '../../../webview/state/playback.ts';
import { wrongRelease } from '../../support/panel/redis-lock-histories.ts';

const ms = 1e6;

function run(): RunModel {
  const { header, events } = wrongRelease('naive');
  return new RunModel(header, events);
}

/** Steps repeatedly in one direction, and returns the playhead time after each step, in milliseconds. */
function stops(model: RunModel, from: number, direction: -1 | 1, far: boolean, count: number): number[] {
  const times: number[] = [];
  for (let at = from * ms; times.length < count; times.push(at / ms)) at = stepFrom(model, at, direction, far);
  return times;
}

describe('stepping through a run', () => {
  it('skips unsuccessful attempts', () => {
    const model = run();
    // Client B's failed attempts start at 126.2 ms. The next significant event is the expiration of A's lease.
    assert.deepEqual(stops(model, 126, 1, false, 2), [1584, 1638]);
  });

  it('stops at the same times in both directions', () => {
    const model = run();
    const forward = stops(model, 0, 1, false, 12);
    assert.deepEqual(stops(model, forward.at(-1) ?? 0, -1, false, 11), forward.toReversed().slice(1));
  });

  it('jumps to the next lock change or fault on a large step', () => {
    assert.deepEqual(stops(run(), 100, 1, true, 7), [120, 1584, 1638.4, 1638.5, 1690, 1904, 1904.5]);
  });

  it('stops at the start and end of the run', () => {
    const model = run();
    assert.equal(stepFrom(model, model.end, 1, false), model.end);
    assert.equal(stepFrom(model, 0, -1, false), 0);
  });

  it('shows the event at the current position in the readout', () => {
    const event = eventAt(run(), 1904.1 * ms);
    assert.equal(event?.type === 'invoke' && event.operation, 'redis.del');
  });
});

describe('the playhead', () => {
  it('stays at the end until it is moved', () => {
    const playback = new Playback();
    assert.equal(playback.at(5), 5);
    assert.equal(playback.at(9), 9);
    playback.seek(3);
    assert.equal(playback.at(9), 3);
    playback.follow();
    assert.equal(playback.at(9), 9);
  });

  it('restarts from the beginning when it is at the end, advances at the selected speed and stops at the end', () => {
    const playback = new Playback();
    playback.toggle(100);
    assert.equal(playback.at(100), 0);
    playback.nextSpeed();
    playback.advance(60, 100);
    assert.equal(playback.at(100), 30);
    playback.advance(200, 100);
    assert.deepEqual([playback.at(100), playback.playing], [100, false]);
  });
});
