import assert from 'node:assert/strict';
import { answerOf } from '../../src/common/course/lesson-steps.ts';
import { solutionClient } from '../../src/common/protocol/client-ids.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';
import { codesOf, runsOf } from '../support/histories/recordings.ts';

/** A longer diff does not fit in the panel. */
const maxDiffLines = 18;

for (const lab of labs) {
  describe(`The lesson of ${lab.id}`, () => {
    const recorded = (client, scene) => {
      const code = codesOf(lab).find(({ id }) => id === client);
      return runsOf(lab, { ...code, scenes: lab.scenes.filter(({ id }) => id === scene) })[0].judgement;
    };

    it('requires only earlier labs, and draws only its own participants', async () => {
      const { requires, core, idea } = (await describeLab(lab)).lesson;
      for (const id of requires) {
        const required = labs.slice(0, labs.indexOf(lab)).find((other) => other.id === id);
        assert.ok(required, id);
        if (core) assert.ok((await describeLab(required)).lesson.core, `${id} is not on the core path`);
      }
      const { participants, steps } = idea.diagram;
      assert.deepEqual(new Set(steps.flatMap(({ from, to = from }) => [from, to])), new Set(participants));
    });

    it('asks questions that the recorded runs answer', async () => {
      for (const { id, lesson } of (await describeLab(lab)).scenes) {
        const verdict = recorded(lesson.client, id);
        assert.notEqual(answerOf(lesson, verdict), undefined, `${id}: ${verdict.name ?? verdict.outcome}`);
        const results = lesson.options.flatMap(({ when = [] }) => when);
        assert.equal(new Set(results).size, results.length, `${id}: two options claim the same result`);
      }
    });

    it('shows each failure, with a short fix in every language that has a solution', async () => {
      const { scenes, exercise } = await describeLab(lab);
      const languages = ['typescript', ...exercise.languages.flatMap((one) => (one.solution ? one.language : []))];
      for (const [i, { id, lesson, beyond }] of scenes.entries()) {
        const { expect } = lab.scenes[i];
        const fails = Object.values(expect).includes('violated');
        assert.equal(expect[lesson.client], fails ? 'violated' : 'holds', id);
        const diffs = lesson.fix?.diffs ?? [];
        assert.deepEqual(
          diffs.map(({ language }) => language),
          fails && !beyond ? languages : [],
          id,
        );
        for (const { language, hunks } of diffs) {
          const lines = hunks.en.flatMap((hunk) => hunk.lines);
          assert.ok(
            lines.some((line) => line.startsWith('+')),
            `${id} adds nothing in ${language}`,
          );
          assert.ok(lines.length <= maxDiffLines, `${id} has ${lines.length} lines in ${language}`);
        }
        if (lesson.fix) assert.equal(recorded(solutionClient, id)?.outcome, 'holds', id);
      }
    });
  });
}
