import assert from 'node:assert/strict';
import { sourceOf } from '../../src/course/verification/sample-answers.ts';
import { SourceIndex } from '../../src/engine/diagnosis/source-index.ts';
import { labs } from '../../src/labs/index.ts';
import { recorded } from '../support/histories/read-recording.ts';
import { codesOf } from '../support/histories/recordings.ts';
import { diagnosisOf, type RecordedFailure, recordedFailure } from '../support/histories/search-failures.ts';

const saga = labs.find(({ id }) => id === 'saga');

/** Returns the suggestion and the text of the line that the diagnosis points to. */
function reportOf(failure: RecordedFailure): { readonly advice: string; readonly code: string } {
  const { advice, line } = diagnosisOf(failure);
  return { advice: advice?.en ?? '', code: failure.source.split('\n')[(line?.line ?? 0) - 1] ?? '' };
}

describe('the diagnosis of a saga', () => {
  it('suggests running refusable steps before the charge, and points to the list of steps', () => {
    const { file } = codesOf(saga).find(({ id }) => id === 'wrong/money-first');
    const { events } = recorded('saga/wrong/money-first/taken-back');
    const verdict = events.findLast(({ type }) => type === 'verdict');
    const failure = {
      lab: saga,
      file: verdict.line.file,
      source: sourceOf(saga, file),
      failing: { events, verdict },
      passing: [],
    };
    const { advice, code } = reportOf(failure);
    assert.match(advice, /can be refused first: call `charge` only after `reserve`/);
    assert.match(code, /operation: 'charge'/);
  });

  it('keeps the line that sent a step if that line names the step', () => {
    const source = [
      "type Step = 'charge';",
      "const steps = ['accounts charge'];",
      "await call(to, 'charge');",
      'send();',
    ];
    const index = new SourceIndex('saga.ts', source.join('\n'));
    const lineFor = (line: number): number | undefined =>
      index.callNaming('accounts', 'charge', { file: 'saga.ts', line })?.line;
    assert.deepEqual([lineFor(3), lineFor(4)], [3, 2]);
  });

  it('blames the coordinator that approves after another one has decided to compensate', () => {
    const { reaction, advice } = diagnosisOf(recordedFailure('overwrites-compensating'));
    assert.match(reaction.en, /standby's `recover` had already logged.*coordinator's `order` still called `approve`/);
    assert.match(advice.en, /^Another coordinator can decide first/);
  });

  for (const [name, expected] of [
    ['reverses-an-approved-order', /Log the decision to approve before/],
    ['overwrites-the-decision', /only if it still has the value that you expect/],
  ] as const) {
    it(`traces ${name} to the log write and suggests a change`, () => {
      const { advice, code } = reportOf(recordedFailure(name));
      assert.match(advice, expected);
      assert.match(code, /UPDATE saga_log/);
    });
  }
});
