import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../../../scripts/setup/project-paths.ts';
import { HumanError } from '../../../../src/common/text/errors.ts';
import { ensureExercise, restoreStarter } from '../../../../src/course/exercises/create-exercise.ts';
import { typeScriptStarter } from '../../../../src/course/exercises/task.ts';
import { redisLockInfo as lab } from '../../../support/panel/panel-views.ts';

const labs = join(root, 'src', 'labs');

describe('an exercise in a workspace', function () {
  this.timeout(30_000);
  let base: string;
  let types: string;
  let workspace: string;
  const at = (...path: string[]): string => join(workspace, '.distributed-lab', ...path);
  const create = (): ReturnType<typeof ensureExercise> =>
    ensureExercise(workspace, lab, { labs, types, language: 'en' });

  before(() => {
    base = mkdtempSync(join(realpathSync.native(tmpdir()), 'distributed-lab-exercise-'));
    types = join(base, 'types');
    // These are stubs. `test/contract/exercise-types.test.ts` compiles against the real type declarations.
    mkdirSync(types);
    writeFileSync(join(types, 'package.json'), '{"version":"1.0.0"}');
    writeFileSync(join(types, 'index.d.ts'), 'export {};');
  });

  beforeEach(() => {
    workspace = mkdtempSync(join(base, 'workspace-'));
  });

  after(() => rmSync(base, { recursive: true }));

  async function assertRejected(code: string, action: () => Promise<unknown> = create): Promise<HumanError> {
    const error = await action().then(
      () => undefined,
      (reason: unknown) => reason,
    );
    assert.ok(error instanceof HumanError, String(error));
    assert.equal(error.code, code);
    assert.ok(error.next?.en && error.next['zh-cn']);
    return error;
  }

  it('is created from the starter code', async () => {
    const { file, created } = await create();
    assert.deepEqual([file, created], [at('redis-lock.ts'), true]);
    assert.equal(readFileSync(file, 'utf8'), typeScriptStarter(join(labs, lab.exercise.file), labs, 'en'));
  });

  it('can be created in Python, and remains in Python when reopened or reset', async () => {
    const language = 'zh-cn';
    const { file, created } = await ensureExercise(workspace, lab, { labs, types, language }, 'python');
    assert.deepEqual([file, created], [at('python', 'redis-lock', 'exercise.py'), true]);
    const python = readFileSync(file, 'utf8');
    assert.match(python, /^# 在一台 Redis 上写一把锁/);
    assert.doesNotMatch(python, /Write a lock|zh-cn/);
    assert.match(python, /^def acquire\(key, ttl\):$/m);
    assert.match(readFileSync(at('python', 'redis-lock', 'requirements.txt'), 'utf8'), /^redis==[\d.]+\n$/);
    writeFileSync(file, '# mine\n');
    assert.deepEqual(await create(), { file, created: false });
    assert.equal(await restoreStarter(workspace, lab, { labs, types, language }), at('redis-lock.1.bak.py'));
    assert.equal(readFileSync(file, 'utf8'), python);
  });

  it('stays in the language that was chosen last, and keeps the files in other languages', async () => {
    const files = new Map();
    for (const language of ['go', 'typescript', 'python', 'java', 'typescript', 'go', 'python']) {
      const { file, created } = await ensureExercise(workspace, lab, { labs, types, language: 'en' }, language);
      assert.equal(created, !files.has(language));
      if (created) writeFileSync(file, language);
      files.set(language, file);
      assert.deepEqual(await create(), { file, created: false });
    }
    for (const [language, file] of files) assert.equal(readFileSync(file, 'utf8'), language);
    writeFileSync(at('languages', 'redis-lock.txt'), '\ufeffJava \r\n');
    assert.equal((await create()).file, files.get('java'));
    writeFileSync(at('languages', 'redis-lock.txt'), '../cobol');
    assert.equal((await create()).file, files.get('go'));
  });

  it("restores a project's missing files and leaves the others unchanged", async () => {
    const { file } = await ensureExercise(workspace, lab, { labs, types, language: 'en' }, 'java');
    const [support, pom] = [join(file, '..', 'Lab.java'), at('java', 'redis-lock', 'pom.xml')];
    const original = readFileSync(support, 'utf8');
    rmSync(support);
    writeFileSync(pom, '<project/>');
    assert.deepEqual(await create(), { file, created: false });
    assert.deepEqual([readFileSync(support, 'utf8'), readFileSync(pom, 'utf8')], [original, '<project/>']);
  });

  it('keeps using a single-file exercise until it is reset', async () => {
    mkdirSync(at());
    writeFileSync(at('redis-lock.java'), '// mine\n');
    const source = { labs, types, language: 'en' } as const;
    const standalone = { file: at('redis-lock.java'), created: false };
    assert.deepEqual([await create(), await ensureExercise(workspace, lab, source, 'java')], [standalone, standalone]);
    assert.equal(readFileSync(await restoreStarter(workspace, lab, source), 'utf8'), '// mine\n');
    const file = at('java', 'redis-lock', 'src', 'main', 'java', 'exercise', 'Exercise.java');
    assert.deepEqual(await create(), { file, created: false });
  });

  it("can be a learner's file in any language, but cannot be reset without starter code", async () => {
    mkdirSync(at());
    writeFileSync(at('redis-lock.rb'), 'puts 1\n');
    assert.deepEqual(await create(), { file: at('redis-lock.rb'), created: false });
    await assertRejected('no-exercise', () => restoreStarter(workspace, lab, { labs, types, language: 'en' }));
    assert.equal(readFileSync(at('redis-lock.rb'), 'utf8'), 'puts 1\n');
  });

  it('never overwrites an existing file', async () => {
    mkdirSync(at());
    const own: Readonly<Record<string, string>> = {
      'redis-lock.ts': '// mine\n',
      'package.json': '{"type":"module","name":"mine"}',
      'tsconfig.json': '{}',
      '.gitignore': '',
    };
    for (const [name, content] of Object.entries(own)) writeFileSync(at(name), content);
    const { created } = await create();
    assert.equal(created, false);
    for (const [name, content] of Object.entries(own)) assert.equal(readFileSync(at(name), 'utf8'), content, name);
  });

  it('gets new type declarations only when the extension version changes', async () => {
    await create();
    const index = at('node_modules', 'distributed-lab', 'index.d.ts');
    const { ino } = statSync(index);
    await create();
    assert.equal(statSync(index).ino, ino);
    writeFileSync(at('node_modules', 'distributed-lab', 'package.json'), '{"version":"0.0.1"}');
    writeFileSync(at('node_modules', 'distributed-lab', 'old.d.ts'), '');
    await Promise.all([create(), create(), create()]);
    assert.throws(() => statSync(at('node_modules', 'distributed-lab', 'old.d.ts')), /ENOENT/);
  });

  it("resolves packages from the workspace's node_modules", async () => {
    const { file } = await create();
    for (const name of ['published-lock', 'ioredis']) {
      mkdirSync(join(workspace, 'node_modules', name), { recursive: true });
      const manifest = { name, version: '1.2.3', type: 'module', exports: './index.js' };
      writeFileSync(join(workspace, 'node_modules', name, 'package.json'), JSON.stringify(manifest));
      writeFileSync(
        join(workspace, 'node_modules', name, 'index.js'),
        `export const from = '${name} of the workspace';`,
      );
    }
    writeFileSync(
      file,
      `import type { LockFactory } from 'distributed-lab';
import { from as lock } from 'published-lock';
import { from as redis } from 'ioredis';
console.log(lock, redis satisfies unknown as LockFactory | string);
`,
    );
    const { stdout, stderr } = spawnSync(process.execPath, [file], { encoding: 'utf8' });
    assert.equal(stdout.trim(), 'published-lock of the workspace ioredis of the workspace', stderr);
  });

  it('is rejected when a symbolic link points outside the workspace @posix', async () => {
    const outside = mkdtempSync(join(base, 'outside-'));
    const target = join(outside, 'target.ts');
    writeFileSync(target, '// not yours\n');

    symlinkSync(outside, at());
    const error = await assertRejected('outside-workspace');
    assert.ok(error.text.en.includes(at()) && error.text['zh-cn'].includes(outside));
    rmSync(at());

    mkdirSync(at());
    for (const [name, leadsTo] of [
      ['redis-lock.ts', target],
      ['package.json', target],
      ['node_modules', outside],
      ['redis-lock.ts', join(outside, 'nothing.ts')],
    ] as const) {
      symlinkSync(leadsTo, at(name));
      await assertRejected('outside-workspace');
      rmSync(at(name));
    }
    mkdirSync(at('node_modules'));
    symlinkSync(outside, at('node_modules', 'distributed-lab'));
    await assertRejected('outside-workspace');
    assert.equal(readFileSync(target, 'utf8'), '// not yours\n');
    assert.throws(() => statSync(join(outside, 'package.json')), /ENOENT/);
  });

  it('allows symbolic links within the workspace, and a workspace that is itself a link @posix', async () => {
    mkdirSync(join(workspace, 'src'));
    symlinkSync(join(workspace, 'src'), at());
    assert.equal((await create()).created, true);
    assert.ok(statSync(join(workspace, 'src', 'redis-lock.ts')).isFile());
    const link = join(base, 'link');
    symlinkSync(mkdtempSync(join(base, 'workspace-')), link);
    assert.equal((await ensureExercise(link, lab, { labs, types, language: 'en' })).created, true);
  });

  it('is rejected with the cause when its path is a folder or its parent is a file', async () => {
    mkdirSync(at('redis-lock.ts'), { recursive: true });
    await assertRejected('not-a-file');
    rmSync(at(), { recursive: true });
    writeFileSync(at(), '');
    await assertRejected('not-writable');
  });

  it('is backed up to a new file on every reset', async () => {
    const { file } = await create();
    for (const n of [1, 2]) {
      writeFileSync(file, `// try ${n}\n`);
      assert.equal(await restoreStarter(workspace, lab, { labs, types, language: 'en' }), at(`redis-lock.${n}.bak.ts`));
    }
    assert.equal(readFileSync(at('redis-lock.1.bak.ts'), 'utf8'), '// try 1\n');
    assert.equal(readFileSync(at('redis-lock.2.bak.ts'), 'utf8'), '// try 2\n');
    assert.equal(readFileSync(file, 'utf8'), typeScriptStarter(join(labs, lab.exercise.file), labs, 'en'));
    writeFileSync(at('redis-lock.1.bak.ts'), 'does not compile');
  });
});
