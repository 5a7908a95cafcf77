import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { RunModel } from '../../../webview/model/run-model.ts';
import { timeOfSourceLine } from '../../../webview/timeline/seek-to-source-line.ts';
import { oneAtATime, wrongRelease } from '../../support/redis-lock-histories.ts';

describe('a line of the code, on the timeline', () => {
  const { header, events } = wrongRelease('naive');
  const model = new RunModel(header, events);
  const { line } = events.find((event) => event.type === 'verdict') ?? {};
  assert.ok(line);
  const times = (file: string, at: number): number[] =>
    events
      .flatMap((event) =>
        event.type === 'invoke' && event.line?.file === file && event.line.line === at ? [event] : [],
      )
      .map(({ time }) => time)
      .sort((a, b) => a - b);

  it('is first of all the operation that is to blame', () => {
    const guilty = timeOfSourceLine(model, line, 0);
    const blamed = model.operations.get(model.verdict?.guilty ?? -1);
    assert.ok(guilty !== undefined && blamed);
    assert.equal(guilty, blamed.from);
  });

  it('goes on from one operation to the next, and from the last round to the first', () => {
    const own = times(line.file, line.line);
    assert.ok(own.length > 1);
    const last = own.at(-1) ?? 0;
    assert.equal(timeOfSourceLine(model, line, own[0] ?? 0), own[1]);
    assert.equal(timeOfSourceLine(model, line, last), own[0]);
  });

  it('is its first operation in a run that held', () => {
    const held = oneAtATime();
    const other = held.events.find((event) => event.type === 'invoke' && event.line !== undefined);
    assert.ok(other?.type === 'invoke' && other.line);
    assert.equal(timeOfSourceLine(new RunModel(held.header, held.events), other.line, 1), other.time);
  });

  it('is nowhere for a line that did nothing, or of another file', () => {
    assert.equal(timeOfSourceLine(model, { ...line, line: 9999 }, 0), undefined);
    assert.equal(timeOfSourceLine(model, { ...line, file: '/elsewhere.ts' }, 0), undefined);
  });
});
