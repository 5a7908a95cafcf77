import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { RunModel } from '../../../webview/model/run-model.ts';
import { timeOfSourceLine } from '../../../webview/timeline/seek-to-source-line.ts';
import { oneAtATime, wrongRelease } from '../../support/panel/redis-lock-histories.ts';

describe('seeking to a source line', () => {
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

  it('goes to the operation that caused the violation first', () => {
    const guilty = timeOfSourceLine(model, line, 0);
    const blamed = model.operations.get(model.verdict?.guilty ?? -1);
    assert.ok(guilty !== undefined && blamed);
    assert.equal(guilty, blamed.from);
  });

  it("advances to the line's next operation, and wraps around after the last", () => {
    const own = times(line.file, line.line);
    assert.ok(own.length > 1);
    const last = own.at(-1) ?? 0;
    assert.equal(timeOfSourceLine(model, line, own[0] ?? 0), own[1]);
    assert.equal(timeOfSourceLine(model, line, last), own[0]);
  });

  it("goes to the line's first operation in a passing run", () => {
    const passing = oneAtATime();
    const other = passing.events.find((event) => event.type === 'invoke' && event.line !== undefined);
    assert.ok(other?.type === 'invoke' && other.line);
    assert.equal(timeOfSourceLine(new RunModel(passing.header, passing.events), other.line, 1), other.time);
  });

  it('finds nothing for a line without operations or a line in another file', () => {
    assert.equal(timeOfSourceLine(model, { ...line, line: 9999 }, 0), undefined);
    assert.equal(timeOfSourceLine(model, { ...line, file: '/elsewhere.ts' }, 0), undefined);
  });
});
