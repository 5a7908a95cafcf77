import assert from 'node:assert/strict';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../../../scripts/setup/project-paths.ts';
import { exerciseLanguages, projectLanguages } from '../../../../src/common/protocol/exercise-languages.ts';
import { exerciseFile, resolveSingleFilePath } from '../../../../src/common/workspace/exercise-paths.ts';
import { ensureExercise } from '../../../../src/course/exercises/create-exercise.ts';
import { ensureSingleFile } from '../../../../src/course/exercises/single-file.ts';
import { redisLockInfo as lab } from '../../../support/panel/panel-views.ts';

for (const language of projectLanguages) {
  describe(`the single-file path of a ${language} exercise`, () => {
    let [workspace, project, single] = ['', '', ''];
    const sources = () => ({ labs: join(root, 'src/labs'), types: join(workspace, 'types'), language: 'en' }) as const;
    const create = async () => {
      const { file } = await ensureExercise(workspace, lab, sources(), language);
      await ensureSingleFile(workspace, lab, file, sources());
      return file;
    };
    /** The files that `--client <path>` and `--client mine` run. */
    const chosen = () => [resolveSingleFilePath(single), exerciseFile(workspace, lab.id)];

    beforeEach(async () => {
      workspace = mkdtempSync(join(tmpdir(), 'distributed-lab-single-'));
      mkdirSync(sources().types);
      writeFileSync(join(sources().types, 'package.json'), '{"version":"1.0.0"}');
      single = join(workspace, '.distributed-lab', lab.id + exerciseLanguages[language].extension);
      project = await create();
    });
    afterEach(() => rmSync(workspace, { recursive: true }));

    it('holds the task and the protocol code, and stands for the project while it is unchanged', async () => {
      const code = readFileSync(single, 'utf8');
      assert.ok(code.includes(readFileSync(project, 'utf8').split('\n')[0] ?? 'the task'));
      assert.match(code, /_URL|_ADDRESS/);
      assert.notEqual(project, single);
      assert.deepEqual(chosen(), [project, project]);
      writeFileSync(single, code.replaceAll('\n', '\r\n'));
      assert.equal(await create(), project);
    });

    it('stands for the project if the file is missing', () => {
      rmSync(single);
      assert.deepEqual(chosen(), [project, project]);
    });

    it('becomes the exercise when a script edits or replaces it', async () => {
      appendFileSync(single, '\n');
      assert.deepEqual(chosen(), [single, single]);
      writeFileSync(single, 'my solution');
      assert.equal(await create(), single);
      assert.equal(readFileSync(single, 'utf8'), 'my solution');
    });

    it('does not keep a deleted project from being restored', async () => {
      rmSync(project);
      assert.equal(await create(), project);
      assert.ok(existsSync(project));
    });
  });
}
