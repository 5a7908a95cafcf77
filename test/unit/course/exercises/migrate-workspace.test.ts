import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { sep } from 'node:path';
import { exerciseFile } from '../../../../src/common/workspace/exercise-paths.ts';
import { migrateWorkspace, type OpenFiles } from '../../../../src/course/exercises/migrate-workspace.ts';
import { ProgressFile } from '../../../../src/course/exercises/progress-file.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

type Files = Record<string, string>;

const tsconfig = '{"compilerOptions":{"typeRoots":["./node_modules/distributed-lab/node_modules/@types"]}}';
const exercises: Files = {
  'redis-lock.ts': '// mine\n',
  'java/saga/pom.xml': '<project/>',
  'progress.json': '{"labs":{"redis-lock":{"hints":2}}}',
  'tsconfig.json': tsconfig,
};
const inFolder = (folder: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, content]) => [`${folder}/${name}`, content]));

/** Returns a forwarding starter in its released format. */
function starter(comment: string, project: string): string {
  const code = `${comment} This is the exercise as one file, for scripts. To solve it, edit ${project} instead.\n\ncode\n`;
  return `${comment} dlab starter ${createHash('sha256').update(code).digest('hex').slice(0, 12)}\n${code}`;
}

describe('the migration of a workspace', () => {
  const scratch = scratchFolder();
  const write = (files: Files) => Promise.all(Object.entries(files).map(([name, code]) => scratch.write(name, code)));
  const stored = (): Files =>
    Object.fromEntries(
      readdirSync(scratch.path('.'), { recursive: true, encoding: 'utf8' })
        .filter((name) => statSync(scratch.path(name)).isFile())
        .map((name) => [name.replaceAll(sep, '/'), readFileSync(scratch.path(name), 'utf8')]),
    );

  /** Returns the notices. */
  async function migrate(open: Partial<OpenFiles> = {}): Promise<string[]> {
    const notices: string[] = [];
    await migrateWorkspace(scratch.path('.'), ({ en }) => notices.push(en), {
      move: rename,
      isUnsaved: () => false,
      ...open,
    });
    return notices;
  }

  it('renames the old folder once, with the exercises and the progress', async () => {
    await write(inFolder('distributed-lab', exercises));
    assert.match((await migrate()).join(), /^Your exercises moved from .*distributed-lab to .*\.distributed-lab\.$/);
    assert.deepEqual(await migrate(), []);
    assert.deepEqual(stored(), inFolder('.distributed-lab', exercises));
    assert.equal((await new ProgressFile(scratch.path('.'), assert.fail).read('redis-lock')).hints, 2);
  });

  it('can run in two processes at once', async () => {
    await write(inFolder('distributed-lab', exercises));
    await Promise.all([migrate(), migrate()]);
    assert.deepEqual(stored(), inFolder('.distributed-lab', exercises));
  });

  for (const [kind, files] of Object.entries<Files>({
    'a clone': { ...exercises, '.git/HEAD': '' },
    'a copy of the source': { 'package.json': '{"name":"distributed-lab"}', 'progress.json': '{"labs":{}}' },
    'a workspace': { ...exercises, '.distributed-lab/redis-lock.ts': '' },
    "the user's own folder": { 'notes.md': '', 'tsconfig.json': '{}', 'progress.json': '{"chapter":3}' },
  })) {
    it(`leaves ${kind} with the old name alone`, async () => {
      await write(inFolder('distributed-lab', files));
      assert.deepEqual([await migrate(), stored()], [[], inFolder('distributed-lab', files)]);
    });
  }

  it('adds the exercises to a folder of workspace labs', async () => {
    const labs = { 'order-lock/lab.json': '{}', 'java/tcc/pom.xml': '' };
    await write({ ...inFolder('distributed-lab', exercises), ...inFolder('.distributed-lab', labs) });
    assert.doesNotMatch((await migrate()).join(), /\.bak/);
    assert.deepEqual(stored(), inFolder('.distributed-lab', { ...exercises, ...labs }));
    assert.ok(!existsSync(scratch.path('.distributed-lab/distributed-lab.1.bak')));
  });

  it('keeps both versions of a file or project, and says where the old one is', async () => {
    const newer = { 'redis-lock.ts': '// newer\n', 'java/saga/a.txt': '', 'distributed-lab.1.bak/a.ts': '' };
    await write({ ...inFolder('distributed-lab', exercises), ...inFolder('.distributed-lab', newer) });
    assert.match((await migrate()).join(), /some of your files are in .*distributed-lab\.2\.bak\.$/);
    const { 'redis-lock.ts': lock, 'java/saga/pom.xml': pom, ...others } = exercises;
    const backup = inFolder('distributed-lab.2.bak', { 'redis-lock.ts': lock, 'java/saga/pom.xml': pom });
    assert.deepEqual(stored(), inFolder('.distributed-lab', { ...others, ...newer, ...backup }));
  });

  it('changes nothing if the folder cannot be moved, and gives the cause', async () => {
    const files = { ...inFolder('distributed-lab', exercises), '.distributed-lab': 'a file' };
    await write(files);
    await assert.rejects(migrate(), { code: 'not-migrated', message: /ENOTDIR|ENOENT/ });
    assert.deepEqual(stored(), files);
  });

  it('keeps a link between the two names', async () => {
    await write(inFolder('.distributed-lab', exercises));
    symlinkSync(scratch.path('.distributed-lab'), scratch.path('distributed-lab'), 'junction');
    assert.deepEqual(await migrate(), []);
    assert.ok(existsSync(scratch.path('distributed-lab/redis-lock.ts')));
  });

  it('removes unchanged forwarding starters, so that their projects run', async () => {
    const project = { 'python/saga/exercise.py': '# mine\n' };
    const starters = {
      'saga.py': starter('#', 'python/saga/exercise.py'),
      'tcc.go': starter('//', 'go/tcc/exercise.go').replaceAll('\n', '\r\n'),
    };
    await write(inFolder('.distributed-lab', { ...project, ...starters }));
    assert.equal((await migrate()).length, 2);
    assert.deepEqual(stored(), inFolder('.distributed-lab', project));
    assert.equal(exerciseFile(scratch.path('.'), 'saga'), scratch.path('.distributed-lab/python/saga/exercise.py'));
  });

  it('keeps a forwarding starter that was edited or copied, or has unsaved changes', async () => {
    const files = inFolder('.distributed-lab', {
      'python/saga/exercise.py': '',
      'saga.py': `${starter('#', 'python/saga/exercise.py')}\n`,
      'copy.py': starter('#', 'python/saga/exercise.py'),
      'tcc.go': starter('//', 'go/tcc/exercise.go'),
    });
    await write(files);
    assert.deepEqual([await migrate({ isUnsaved: (file) => file.endsWith('tcc.go') }), stored()], [[], files]);
    assert.equal(exerciseFile(scratch.path('.'), 'saga'), scratch.path('.distributed-lab/saga.py'));
  });
});
