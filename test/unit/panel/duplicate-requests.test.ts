import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/history/read.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { type Request, repliesAt } from '../../../webview/views/models/duplicate-requests.ts';

const meanings = { requests: [{ operation: 'pay', key: 'key' }] };

function modelOf(run: string): RunModel {
  const { header, events } = parseHistory(readFileSync(`test/fixtures/idempotency-${run}.jsonl`)).history;
  return new RunModel(header, events);
}

/** Who had it and what came of it, and whether the answers agree. */
function told(requests: readonly Request[]): unknown {
  return requests.map(({ key, handlings, alike }) => [
    key,
    ...handlings.map(({ process, state }) => `${process} ${state}`),
    alike,
  ]);
}

describe('the answers to one request', () => {
  it('differ when it was done twice', () => {
    const model = modelOf('double-click-naive');
    const requests = repliesAt(model, meanings, model.end);
    assert.deepEqual(told(requests), [['key-1', 'payments-1 answered', 'payments-2 answered', false]]);
    const [first, second] = requests[0]?.handlings ?? [];
    assert.notDeepEqual(first?.reply, second?.reply);
  });

  it('are there from when they are given', () => {
    const model = modelOf('double-click-naive');
    const asked = repliesAt(model, meanings, model.end)[0]?.handlings[1]?.time ?? 0;
    assert.deepEqual(repliesAt(model, meanings, 0), []);
    assert.deepEqual(told(repliesAt(model, meanings, asked)), [
      ['key-1', 'payments-1 way', 'payments-2 way', undefined],
    ]);
  });

  it('agree when the second is the first one’s, of which nobody had heard', () => {
    const model = modelOf('lost-answer-reference');
    assert.deepEqual(told(repliesAt(model, meanings, model.end)), [
      ['key-1', 'payments-1 unheard', 'payments-2 answered', true],
    ]);
  });

  it('do not count where it was refused', () => {
    const model = modelOf('other-amount-reference');
    assert.deepEqual(told(repliesAt(model, meanings, model.end)), [
      ['key-1', 'payments-1 answered', 'payments-2 refused', undefined],
    ]);
  });

  it('are not there where a lab has no such requests', () => {
    assert.deepEqual(repliesAt(modelOf('double-click-naive'), {}, 1e12), []);
  });
});
