/**
 * These tests simulate an unwritable folder with a path whose parent is a regular file. Not even root can write to such
 * a path.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../../../../src/common/platform/files/cache-folder.ts';
import { explainUnwritable, unwritableFolders } from '../../../../src/common/platform/files/writable-folders.ts';
import { parseSettings } from '../../../../src/common/protocol/settings.ts';
import { text } from '../../../../src/common/text/text.ts';
import { doctorPage } from '../../../../src/extension/actions/doctor-page.ts';
import { quickSubset } from '../../../support/full-suite.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { withEnvironment } from '../../../support/with-environment.ts';

const cli = join(import.meta.dirname, '../../../../src/cli/main.ts');

describe('unwritable folders', function () {
  this.timeout(180_000);
  const { write, path } = scratchFolder();
  const temporary = process.platform === 'win32' ? 'TEMP' : 'TMPDIR';
  const cases = {
    DISTRIBUTED_LAB_CACHE: [
      'doctor',
      'run redis-lock',
      'break redis-lock --client naive',
      'verify redis-lock',
      'up redis',
    ],
    [temporary]: ['doctor', 'run redis-lock'],
    'distributedLab.historyFolder': ['doctor', 'run redis-lock'],
  };

  for (const [option, commands] of Object.entries(cases)) {
    for (const command of quickSubset(
      commands,
      (one) => one === (option === temporary ? 'doctor' : 'run redis-lock'),
    )) {
      it(`dlab ${command} names the folder and ${option}, and exits 1`, async () => {
        const chosen = { [option]: join(await write('file', ''), 'blocked') };
        const settings = await write(
          'settings.json',
          JSON.stringify({ 'distributedLab.runtime': 'processes', ...chosen }),
        );
        const args = [cli, ...command.split(' '), '--settings', settings, '--locale', 'en'];
        const env = { ...process.env, ...chosen };
        const { status, stdout, stderr } = spawnSync(process.execPath, args, {
          env,
          encoding: 'utf8',
          timeout: 150_000,
        });
        const output = stdout + stderr;
        assert.ok(output.includes(join('file', 'blocked')) && output.includes(option), output);
        assert.doesNotMatch(output, /Ready\.|[Pp]lease report|^\s+at /m);
        assert.equal(status, 1);
      });
    }
  }

  it('accepts a history folder that does not exist yet, and leaves nothing behind', async () => {
    assert.deepEqual(await unwritableFolders(parseSettings({ historyFolder: path('new/runs') })), []);
    assert.deepEqual(await readdir(path('')), []);
  });

  it('needs the temporary folder only for local server processes', async () => {
    await withEnvironment({ [temporary]: path('missing') }, async () => {
      for (const [runtime, errors] of Object.entries({ external: 0, containers: 0, processes: 1 }))
        assert.equal((await unwritableFolders(parseSettings({ runtime }))).length, errors, runtime);
    });
  });

  it("keeps a folder's backslashes in the editor's report, and does not claim that no fixes are needed", () => {
    const folder = text(String.raw`C:\Users\.cache`, '');
    const page = doctorPage([{ id: 'chosen', status: 'broken', text: folder }], 'en');
    assert.doesNotMatch(page, /No fixes are needed/);
    assert.ok(page.includes(String.raw`C:\\Users\\.cache`), page);
  });

  it('explains a write that fails later, but no unrelated error', () => {
    const failure = (code: string, file: string): Error =>
      Object.assign(new Error(code), { code, path: file, syscall: 'open' });
    const jar = join(cacheFolder(), 'jars', 'a.jar');
    assert.match(String(explainUnwritable(failure('EACCES', jar))), /jars: permission denied.*DISTRIBUTED_LAB_CACHE/);
    for (const other of [failure('ENOENT', jar), failure('EACCES', `${cacheFolder()}-other`), null]) {
      assert.equal(explainUnwritable(other), other);
    }
  });
});
