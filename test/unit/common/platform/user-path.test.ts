import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import JSON5 from 'json5';
import { userPath, withResolvedPaths } from '../../../../src/common/platform/files/user-path.ts';
import { parseSettings } from '../../../../src/common/protocol/settings.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const variable = (name: string): string => `\${${name}}`;
const folderOf = (historyFolder: string): string =>
  withResolvedPaths(parseSettings({ historyFolder }), '/project').historyFolder;

describe('paths in settings and options @posix', () => {
  const scratch = scratchFolder();

  it('are expanded, but files in an unexpanded folder from an earlier release still open', async () => {
    const file = await scratch.write('$HOME/runs/old.jsonl', '');
    const cwd = process.cwd();
    process.chdir(scratch.path(''));
    try {
      assert.equal(folderOf('$HOME/runs'), join(homedir(), 'runs'));
      assert.equal(scratch.path(userPath('$HOME/runs/old.jsonl', 'dlab check')), file);
    } finally {
      process.chdir(cwd);
    }
  });

  it('expand the home folder', () => {
    const homes = ['~', '$HOME', '%HOME%', variable('userHome'), variable('env:HOME')];
    for (const typed of [...homes.map((home) => `${home}/runs`), '~\\runs', '"~/runs"', ' ~/runs '])
      assert.equal(folderOf(typed), join(homedir(), 'runs'), typed);
  });

  it('are resolved against the workspace when they are relative', () => {
    assert.deepEqual(['runs', `${variable('workspaceFolder')}/runs`, ''].map(folderOf), [
      '/project/runs',
      '/project/runs',
      '',
    ]);
  });

  it('are refused when they would name the wrong folder', () => {
    for (const [typed, message] of [
      [JSON.parse('"D:\\temp\\runs"'), /"D:\\temp\\runs" in distributedLab.historyFolder .*backslash/],
      [JSON5.parse('"D:\\data"'), /backslash/],
      ['D:\\runs', /not Windows/],
      ['~alice/runs', /~user/],
      ['$DLAB_UNDEFINED/runs', /not defined/],
      [variable('constructor'), /not defined/],
    ] as const)
      assert.throws(() => folderOf(typed), { code: 'bad-path', message });
  });

  it('are otherwise unchanged', () => {
    const paths = fc.stringMatching(/^[a-z./][a-z锁 ~$%./-]*[a-z]$/);
    fc.assert(
      fc.property(paths, (path) => userPath(path, '--html') === path),
      { seed: 1 },
    );
  });
});
