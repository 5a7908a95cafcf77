import assert from 'node:assert/strict';
import { isFailure } from '../../../src/common/verdicts/scene-evidence.ts';
import { labs } from '../../../src/labs/index.ts';
import { sceneOnlyMistakes } from '../../fixtures/scene-only-mistakes.ts';
import { codesOf, runsOf } from '../../support/histories/recordings.ts';

describe('mistakes that the search does not detect', () => {
  for (const { lab: labId, scene, answers } of sceneOnlyMistakes) {
    it(`fail in the recorded scene ${scene} of ${labId}`, () => {
      const lab = labs.find(({ id }) => id === labId);
      assert.ok(lab);
      const codes = codesOf(lab);
      for (const answer of answers) {
        const code = codes.find(({ id }) => id === `wrong/${answer}`);
        assert.ok(code, answer);
        assert.ok(
          runsOf(lab, code).some((run) => run.scene.id === scene && run.judgement && isFailure(run.judgement)),
          answer,
        );
      }
    });
  }
});
