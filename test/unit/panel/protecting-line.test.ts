import assert from 'node:assert/strict';
import { solutionClient } from '../../../src/common/protocol/client-ids.ts';
import { saga } from '../../../src/labs/saga/lab.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';

function solutionRun(lab, scene: string): RunModel {
  const { header, events } = rechecked(lab, `${lab.id}/${solutionClient}/${scene}`).run;
  return new RunModel(header, events, lab.meanings);
}

describe("a run of a transaction lab's solution", () => {
  it('highlights a different line for each step of a saga', () => {
    const { rows } = sequenceOf(solutionRun(saga, 'late-step'));
    const steps = ['open', 'reserve', 'charge', 'refund', 'unreserve', 'reject'];
    const lines = steps.map((step) => rows.find(({ label }) => label.en.startsWith(`${step} `)).line.line);
    assert.equal(new Set(lines).size, steps.length);
  });
});
