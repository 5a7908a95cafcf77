import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmod, lstat, mkdir, readdir, readFile, stat, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../../../scripts/setup/project-paths.ts';
import { addSecrets } from '../../../../src/break-my-service/setup/service-file/secrets-file.ts';
import { createFile, replaceFile } from '../../../../src/common/platform/files/write-atomically.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

describe("writing a user's file", () => {
  const folder = scratchFolder();

  it('changes no file and leaves no new one when nothing more can be written @posix', async () => {
    const files = {
      '.distributed-lab/app.json': '{}',
      '.gitignore': 'mine',
      '.distributed-lab/progress.json': '{"labs":',
      'ignored/.gitignore': '/.distributed-lab.secrets.json*\n',
      'samples/shop/a.js': 'sample',
      'page.html': 'old',
      'schedule.json': 'old',
      'report.xml': '<testsuites/>',
    };
    for (const [name, content] of Object.entries(files)) await folder.write(name, content);
    const command = [
      '-c',
      'ulimit -f 0; exec "$0" "$1"',
      process.execPath,
      join(root, 'test/support/write-user-files.ts'),
    ];
    const errors = execFileSync('sh', command, { cwd: folder.path(''), encoding: 'utf8' });
    const entries = await readdir(folder.path(''), { recursive: true, withFileTypes: true });
    const found = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
    assert.deepEqual(found.sort(), Object.keys(files).map(folder.path).sort());
    for (const [name, content] of Object.entries(files))
      assert.equal(await readFile(folder.path(name), 'utf8'), content);
    assert.deepEqual(errors.trim().split('\n'), [
      ...['edit', 'init', 'ignore', 'secrets'].map((name) => `${name} not-writable`),
      'test EFBIG',
      'progress no-progress',
      'exercise EFBIG',
      'incident not-writable',
      'sample not-writable',
      'page page-unwritable',
      'schedule schedule-unwritable',
      'junit wrong-use',
      'history history-unwritable',
    ]);
  });

  it('keeps the mode and symbolic links, even one whose target is missing @posix', async () => {
    await chmod(await folder.write('real/old', 'old'), 0o764);
    await mkdir(folder.path('real/deep'));
    await symlink('real/deep', folder.path('alias'));
    for (const name of ['old', 'missing']) {
      const link = folder.path(`alias/${name}`);
      await symlink(`../${name}`, link);
      assert.equal(await createFile(link, 'created'), false);
      await replaceFile(link, 'new');
      assert.ok((await lstat(link)).isSymbolicLink());
      assert.equal(await readFile(folder.path(`real/${name}`), 'utf8'), 'new');
    }
    assert.equal((await stat(folder.path('real/old'))).mode & 0o777, 0o764);
  });

  it('keeps the bytes of a .gitignore that is not UTF-8', async () => {
    const rules = '# caf\xe9\r\nmine';
    const file = await folder.write('.gitignore', Buffer.from(rules, 'latin1'));
    await addSecrets(folder.path('.distributed-lab/app.json'), new Map([['TOKEN', 'value']]));
    assert.equal(await readFile(file, 'latin1'), `${rules}\n/.distributed-lab.secrets.json*\n`);
  });

  it('writes into a pipe instead of replacing it @posix', async () => {
    const pipe = folder.path('pipe');
    execFileSync('mkfifo', [pipe]);
    assert.deepEqual(await Promise.all([readFile(pipe, 'utf8'), replaceFile(pipe, 'page')]), ['page', undefined]);
  });

  it('lets only one of several writers create a file', async () => {
    const created = await Promise.all(['0', '1', '2'].map((content) => createFile(folder.path('a/file'), content)));
    assert.deepEqual(created.toSorted(), [false, false, true]);
    assert.equal(await readFile(folder.path('a/file'), 'utf8'), String(created.indexOf(true)));
    assert.deepEqual(await readdir(folder.path('a')), ['file']);
  });
});
