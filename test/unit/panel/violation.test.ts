import assert from 'node:assert/strict';
import type { HistoryEvent, Verdict } from '../../../src/protocol/history.ts';
import { violationText } from '../../../webview/descriptions/violation-label.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { recorded } from '../../support/read-recording.ts';
import { wrongRelease } from '../../support/redis-lock-histories.ts';

const [from, second] = [10, 1e9];

/** What a violation of a second is called that these operations prove, each of another process and done before it. */
function called(...names: readonly string[]): string {
  return calledAfter({ to: from + second }, ...names);
}

/** @param ends when the violation ended, and when the first operation did, ns */
function calledAfter(ends: { readonly to: number; readonly first?: number }, ...names: readonly string[]): string {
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
  return violationText(new RunModel(header, [...done, verdict]), stringsOf('en'));
}

describe('the stretch of a violation', () => {
  it('is called after what two have done to a lock or to its store', () => {
    assert.equal(called('acquire', 'acquire'), 'both hold · 1.00 s');
    assert.equal(called('write', 'write'), `${stringsOf('en').store.stale} · 1.00 s`);
  });

  it('is only a violation where two have done something else', () => {
    assert.equal(called('order', 'sell'), 'violation · 1.00 s');
    assert.equal(called('acquire'), 'violation · 1.00 s');
  });

  it('is no lock that both hold where one of them still waited for it', () => {
    const to = from + second;
    assert.equal(calledAfter({ to, first: to + 1 }, 'acquire', 'acquire'), 'violation · 1.00 s');
  });

  it('is called by the name of what was found, in both languages', () => {
    const { header, events } = recorded('saga/naive/late-refusal');
    const model = new RunModel(header, events);
    assert.match(violationText(model, stringsOf('en')), /^half done · /);
    assert.match(violationText(model, stringsOf('zh-cn')), /^只做了一半 · /);
  });

  it('has no length where it is a moment', () => {
    assert.equal(calledAfter({ to: from }, 'order', 'sell'), 'violation');
  });
});
