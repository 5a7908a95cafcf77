import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { leftToScenes } from '../../../scripts/left-to-scenes.ts';
import { labsFolder } from '../../../src/paths.ts';

describe('what the manual leaves to a scene', () => {
  it('is broken by that scene in its recorded run', () => {
    const all = leftToScenes();
    assert.ok(all.length > 0);
    const unbroken = all.filter(({ lab, scene, answer }) => {
      const verdicts = readFileSync(join(labsFolder, lab, 'recorded', 'verdicts.txt'), 'utf8');
      return !new RegExp(`^${scene} · ${answer} · (violated|aborted)`, 'm').test(verdicts);
    });
    assert.deepEqual(unbroken, []);
  });
});
