/** Checks that the "At this moment" card agrees with the selected row of the sequence diagram. */
import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { labs } from '../../../src/labs/index.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { serviceStateAt } from '../../../webview/model/service-state.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import { summarizedRuns } from '../../support/histories/summarized-runs.ts';

const expectedStates = [
  [/^killed/, 'killed'],
  [/^restarts$/, 'running'],
  [/^frozen/, 'frozen'],
  [/^(\S+ request )?(paused|hangs)/, 'paused'],
  [/^(still )?waits for/, 'blocked'],
] as const;

describe("a service's state", () => {
  it('matches every row that reports a fault, a restart or a lock wait', () => {
    const checked = new Set<string>();
    for (const lab of labs.filter(({ track }) => track === 'transactions')) {
      for (const { name, run } of summarizedRuns(lab).filter(({ isBuiltIn }) => isBuiltIn)) {
        const model = new RunModel(run.header, run.events, lab.meanings);
        for (const { label, from, time } of sequenceOf(model).rows) {
          const [lane, expected] = [model.client(from), expectedStates.find(([words]) => words.test(label.en))?.[1]];
          if (!lane || !expected) continue;
          assert.equal(serviceStateAt(model, lane, time), expected, `${name}: ${from} ${label.en}`);
          checked.add(expected);
        }
      }
    }
    for (const state of ['killed', 'running', 'paused', 'blocked']) assert.ok(checked.has(state), state);
  });
});
