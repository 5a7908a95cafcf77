import assert from 'node:assert/strict';
import { HumanError } from '../../../src/common/text/errors.ts';
import { text } from '../../../src/common/text/text.ts';
import type { CheckResult } from '../../../src/engine/checkers/core/check-result.ts';
import { clientError } from '../../../src/engine/processes/client-errors.ts';
import { outcomeOf, withKeys } from '../../../src/engine/run/outcome.ts';
import { localMessageTable } from '../../../src/labs/local-message-table/lab.ts';
import { recorded } from '../../support/histories/read-recording.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';

const sentence = text('Text.', '文本。');
const scene = { missedFault: sentence };
const check =
  (outcome: CheckResult['outcome'], name = '') =>
  (): CheckResult => ({ outcome, name, sentence, operations: [] });

describe('the outcome of a scene that did not run as planned', () => {
  it('qualifies a pass without its fault, but not a violation', () => {
    assert.equal(outcomeOf(check('holds'), undefined, 0, undefined, scene).incomplete?.reason, 'fault-not-injected');
    assert.equal(outcomeOf(check('violated'), undefined, 0, undefined, scene).incomplete, undefined);
  });

  it('names only the orders that were placed', () => {
    const { verdict } = rechecked(localMessageTable, 'local-message-table/naive/poison');
    assert.match(verdict.sentence.en, /message order-3\.$/);
  });

  for (const reason of ['threw', 'hung', 'scene-stuck']) {
    it(`reports '${reason}' instead of unfinished work, but keeps a proven violation`, () => {
      const [unfinished, proven] = ['missing-effect', 'duplicate-effect'].map((name) =>
        outcomeOf(check('violated', name), new HumanError(reason, sentence), 0, undefined, scene),
      );
      assert.partialDeepStrictEqual(unfinished, { outcome: 'aborted', reason, incomplete: { reason: 'cut-short' } });
      assert.partialDeepStrictEqual(proven, { outcome: 'violated', incomplete: { reason: 'cut-short' } });
    });
  }
});

describe('the subjects of an outcome', () => {
  it('include the operation that hung', () => {
    const error = clientError({ kind: 'hung', process: 'A', operation: 'release', error: '', stack: '' });
    assert.deepEqual(outcomeOf(check('holds'), error, 0).actor, { process: 'A', operation: 'release' });
  });

  it("include the checker's rows and the lock of each cited operation", () => {
    const { events } = recorded('redis-lock/naive/wrong-release');
    const verdict = { ...events.findLast(({ type }) => type === 'verdict'), keys: ['orders/1'] };
    assert.deepEqual(withKeys(verdict, events).keys, ['orders/1', 'lock:order-42']);
  });
});
