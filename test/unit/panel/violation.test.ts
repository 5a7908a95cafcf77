import assert from 'node:assert/strict';
import type { HistoryEvent, Verdict } from '../../../src/common/protocol/history.ts';
import { violationText } from '../../../webview/descriptions/violation-label.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { recorded } from '../../support/histories/read-recording.ts';
import { wrongRelease } from '../../support/panel/redis-lock-histories.ts';

const [from, second] = [10, 1e9];

/**
 * Returns the label for a one-second violation that involves the given operations. Each operation belongs to a
 * different process and completes before the violation starts.
 */
function labelOf(...names: readonly string[]): string {
  return labelWithEnds({ to: from + second }, ...names);
}

/** @param ends the end times of the violation (`to`) and the first operation (`first`), in nanoseconds */
function labelWithEnds(ends: { readonly to: number; readonly first?: number }, ...names: readonly string[]): string {
  const { header } = wrongRelease('naive');
  const done = names.flatMap((operation, op): HistoryEvent[] => {
    const common = { index: 2 * op, op, operation, process: header.processes[op] ?? '', key: 'order' };
    const time = op === 0 ? (ends.first ?? 5) : 5;
    return [
      { type: 'invoke', ...common, time: op },
      { type: 'ok', ...common, index: 2 * op + 1, time },
    ];
  });
  const verdict: Verdict = {
    ...{ type: 'verdict', index: done.length, time: ends.to, outcome: 'violated', expected: true },
    ...{ sentence: { en: '', 'zh-cn': '' }, operations: names.map((_, op) => op), interval: { from, to: ends.to } },
  };
  const later: HistoryEvent = { type: 'log', index: done.length, time: ends.to + 1, of: 'A', text: '' };
  return violationText(new RunModel(header, [...done, later, verdict]), stringsOf('en'));
}

describe('the label of a violation interval', () => {
  it('is specific for two acquires or two writes', () => {
    assert.equal(labelOf('acquire', 'acquire'), 'two holders · 1.00 s');
    assert.equal(labelOf('write', 'write'), `${stringsOf('en').store.stale} · 1.00 s`);
  });

  it('is generic for other operations', () => {
    assert.equal(labelOf('order', 'sell'), 'violation · 1.00 s');
    assert.equal(labelOf('acquire'), 'violation · 1.00 s');
  });

  it('does not report two holders when one client was still waiting', () => {
    const to = from + second;
    assert.equal(labelWithEnds({ to, first: to + 1 }, 'acquire', 'acquire'), 'violation · 1.00 s');
  });

  it('is derived from the verdict name, and has no duration if the violation never ended', () => {
    const { header, events } = recorded('saga/naive/late-refusal');
    const model = new RunModel(header, events);
    assert.match(violationText(model, stringsOf('en')), /^partially applied$/);
    assert.match(violationText(model, stringsOf('zh-cn')), /^只做了一半$/);
  });

  it('omits the duration of an instantaneous violation', () => {
    assert.equal(labelWithEnds({ to: from }, 'order', 'sell'), 'violation');
  });
});
