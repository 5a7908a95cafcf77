import assert from 'node:assert/strict';
import { solutionClient } from '../../../src/common/protocol/client-ids.ts';
import { describeLab } from '../../../src/course/catalogue.ts';
import { labs } from '../../../src/labs/index.ts';
import { saga } from '../../../src/labs/saga/lab.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import { openingSelection } from '../../../webview/state/opening-selection.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';

function solutionRun(lab, scene: string, client = solutionClient): RunModel {
  const { header, events } = rechecked(lab, `${lab.id}/${client}/${scene}`).run;
  return new RunModel(header, events, lab.meanings);
}

describe("a run of a transaction lab's solution", () => {
  for (const lab of labs.filter(({ track }) => track === 'transactions')) {
    it(`opens on a line of the scene's fix in ${lab.id}`, async () => {
      for (const { id, lesson } of (await describeLab(lab)).scenes) {
        // This run takes the solution's tombstone, which the lesson withholds until the next scene.
        if (!lesson.fix || `${lab.id}/${id}` === 'tcc/refused') continue;
        const [{ after, hunks }] = lesson.fix.diffs;
        const shown = hunks.en.flatMap(({ line, lines }) =>
          lines.filter((one) => !one.startsWith('-')).map((_, i) => `${after}:${line + i}`),
        );
        const { file, line } = openingSelection(solutionRun(lab, id, lesson.fix.client), true).line;
        assert.ok(shown.includes(`${file}:${line}`), `${id} opens on ${file}:${line}`);
      }
    });
  }

  it('highlights a different line for each step of a saga', () => {
    const { rows } = sequenceOf(solutionRun(saga, 'late-step'));
    const steps = ['open', 'reserve', 'charge', 'refund', 'unreserve', 'reject'];
    const lines = steps.map((step) => rows.find(({ label }) => label.en.startsWith(`${step} `)).line.line);
    assert.equal(new Set(lines).size, steps.length);
  });
});
