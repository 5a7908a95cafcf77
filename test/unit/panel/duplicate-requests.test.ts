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

/** Summarizes each request: the processes that handled it, their outcomes and whether their responses match. */
function summarize(requests: readonly Request[]): unknown {
  return requests.map(({ key, handlings, alike }) => [
    key,
    ...handlings.map(({ process, state }) => `${process} ${state}`),
    alike,
  ]);
}

describe('responses to duplicate requests', () => {
  it('differ when the request was processed twice', () => {
    const model = modelOf('double-click-naive');
    const requests = repliesAt(model, meanings, model.end);
    assert.deepEqual(summarize(requests), [['key-1', 'payments-1 answered', 'payments-2 answered', false]]);
    const [first, second] = requests[0]?.handlings ?? [];
    assert.notDeepEqual(first?.reply, second?.reply);
  });

  it('do not appear before they are returned', () => {
    const model = modelOf('double-click-naive');
    const requestedAt = repliesAt(model, meanings, model.end)[0]?.handlings[1]?.time ?? 0;
    assert.deepEqual(repliesAt(model, meanings, 0), []);
    assert.deepEqual(summarize(repliesAt(model, meanings, requestedAt)), [
      ['key-1', 'payments-1 way', 'payments-2 way', undefined],
    ]);
  });

  it('match when a retry returns the original response, which was lost', () => {
    const model = modelOf('lost-answer-reference');
    assert.deepEqual(summarize(repliesAt(model, meanings, model.end)), [
      ['key-1', 'payments-1 unheard', 'payments-2 answered', true],
    ]);
  });

  it('are not compared when the duplicate was rejected', () => {
    const model = modelOf('other-amount-reference');
    assert.deepEqual(summarize(repliesAt(model, meanings, model.end)), [
      ['key-1', 'payments-1 answered', 'payments-2 refused', undefined],
    ]);
  });

  it('are absent when the lab declares no such requests', () => {
    assert.deepEqual(repliesAt(modelOf('double-click-naive'), {}, 1e12), []);
  });
});
