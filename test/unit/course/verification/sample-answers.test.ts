import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Lab } from '../../../../src/course/lab.ts';
import { answersOf, sourceOf, withAnswerFile } from '../../../../src/course/verification/sample-answers.ts';
import { redisLock } from '../../../../src/labs/redis-lock/lab.ts';

const patch = 'It forgets to compare.\n\n@@ -1,2 +1,1 @@\n-compare();\n remove();\n';

describe('a sample solution stored as a patch', () => {
  let folder: string;
  let file: string;
  let lab: Lab;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'dlab 答案-'));
    file = join(folder, 'answers', 'wrong', '不比对 就删.diff');
    lab = { ...redisLock, folder, exercise: { file: '', solution: join(folder, 'solution.ts') } };
    mkdirSync(join(file, '..'), { recursive: true });
    writeFileSync(lab.exercise.solution, '// Added since.\ncompare();\nremove();\n');
    writeFileSync(file, patch);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('is discovered and applies to shifted lines, even in PowerShell encoding', () => {
    assert.deepEqual(answersOf(lab), [{ id: 'wrong/不比对 就删', kind: 'wrong', file }]);
    assert.equal(sourceOf(lab, file), '// Added since.\nremove();\n');
    writeFileSync(file, `\ufeff${patch.replaceAll('\n', '\r\n')}`, 'utf16le');
    assert.equal(sourceOf(lab, file), '// Added since.\nremove();\n');
  });

  it('is written to a temporary file that is removed even if the run fails', async () => {
    const failing = withAnswerFile(lab, file, async (whole) => {
      throw new Error(readFileSync(whole, 'utf8'));
    });
    await assert.rejects(failing, { message: '// Added since.\nremove();\n' });
    assert.deepEqual(readdirSync(folder).sort(), ['answers', 'solution.ts']);
  });

  it('is rejected if it does not apply, changes nothing or is truncated', () => {
    for (const invalid of [patch.replace('compare()', 'look()'), 'Only words.\n', '@@ -1,9 +1,3 @@\n?']) {
      writeFileSync(file, invalid);
      assert.throws(() => sourceOf(lab, file), { code: 'unfit-answer' }, invalid);
    }
  });
});
