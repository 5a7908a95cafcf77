import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { explainVerdict } from '../../../src/course/explain-verdict.ts';
import { codeOf } from '../../../src/course/lookup.ts';
import { twoPhaseCommit as lab } from '../../../src/labs/two-phase-commit/lab.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';

describe('the blamed line of a transaction that stays prepared', () => {
  const code = codeOf(lab, 'naive', undefined);
  for (const scene of lab.scenes.filter(({ expect }) => expect.naive === 'violated')) {
    it(`is the recovery that sent nothing in ${scene.id}`, () => {
      const { events } = rechecked(lab, `${lab.id}/naive/${scene.id}`).run;
      const verdict = { ...events.at(-1), line: undefined, ...scene.check(events) };
      const { line } = explainVerdict({}, { events, verdict }, scene, code);
      assert.match(readFileSync(code.file, 'utf8').split('\n')[(line?.line ?? 0) - 1] ?? '', /async recover\(/);
    });
  }
});
