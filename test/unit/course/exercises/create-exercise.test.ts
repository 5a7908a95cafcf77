import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../../../scripts/setup/project-paths.ts';
import { commentsIn } from '../../../../src/course/exercises/comment-language.ts';
import { ensureExercise, restoreStarter } from '../../../../src/course/exercises/create-exercise.ts';
import { HumanError } from '../../../../src/protocol/errors.ts';
import { redisLockInfo as lab } from '../../../support/panel-views.ts';

const labs = join(root, 'src', 'labs');

describe('an exercise in a workspace', function () {
  this.timeout(30_000);
  let base: string;
  let types: string;
  let workspace: string;
  const at = (...path: string[]): string => join(workspace, '.distributed-lab', ...path);
  const put = (): ReturnType<typeof ensureExercise> => ensureExercise(workspace, lab, { labs, types, language: 'en' });

  before(() => {
    base = mkdtempSync(join(tmpdir(), 'distributed-lab-exercise-'));
    types = join(base, 'types');
    // What a compiler makes of the real ones is for `test/contract/exercise-types.test.ts`.
    mkdirSync(types);
    writeFileSync(join(types, 'package.json'), '{"version":"1.0.0"}');
    writeFileSync(join(types, 'index.d.ts'), 'export {};');
  });

  beforeEach(() => {
    workspace = mkdtempSync(join(base, 'workspace-'));
  });

  after(() => rmSync(base, { recursive: true }));

  async function refused(code: string, doing: () => Promise<unknown> = put): Promise<HumanError> {
    const error = await doing().then(
      () => undefined,
      (reason: unknown) => reason,
    );
    assert.ok(error instanceof HumanError, String(error));
    assert.equal(error.code, code);
    assert.ok(error.next?.en && error.next['zh-cn']);
    return error;
  }

  it('is the file as it is given', async () => {
    const { file, created } = await put();
    assert.deepEqual([file, created], [at('redis-lock.ts'), true]);
    assert.equal(readFileSync(file, 'utf8'), commentsIn(readFileSync(join(labs, lab.exercise.file), 'utf8'), 'en'));
  });

  it('goes on where it was before, unless that is a checkout of Distributed Lab', async () => {
    const earlier = join(workspace, 'distributed-lab');
    mkdirSync(earlier);
    writeFileSync(join(earlier, 'redis-lock.ts'), '// mine\n');
    assert.deepEqual(await put(), { file: join(earlier, 'redis-lock.ts'), created: false });
    mkdirSync(join(earlier, '.git'));
    assert.deepEqual(await put(), { file: at('redis-lock.ts'), created: true });
  });

  it('can be in Python, and is then what the learner works on', async () => {
    const language = 'zh-cn';
    const { file, created } = await ensureExercise(workspace, lab, { labs, types, language }, '.py');
    assert.deepEqual([file, created], [at('redis-lock.py'), true]);
    const python = readFileSync(file, 'utf8');
    assert.match(python, /^# 在一台 Redis 上写一把锁/);
    assert.doesNotMatch(python, /Write a lock|zh-cn/);
    assert.match(python, /^def acquire\(key, ttl\):$/m);
    writeFileSync(file, '# mine\n');
    assert.deepEqual(await put(), { file, created: false });
    assert.equal(await restoreStarter(workspace, lab, { labs, types, language }), at('redis-lock.1.bak.py'));
    assert.equal(readFileSync(file, 'utf8'), python);
  });

  it('is what the learner has put there in any language, and cannot be begun again where none is given', async () => {
    mkdirSync(at());
    writeFileSync(at('redis-lock.rb'), 'puts 1\n');
    assert.deepEqual(await put(), { file: at('redis-lock.rb'), created: false });
    await refused('no-exercise', () => restoreStarter(workspace, lab, { labs, types, language: 'en' }));
    assert.equal(readFileSync(at('redis-lock.rb'), 'utf8'), 'puts 1\n');
  });

  it('never goes over a file that exists', async () => {
    mkdirSync(at());
    const own: Readonly<Record<string, string>> = {
      'redis-lock.ts': '// mine\n',
      'package.json': '{"type":"module","name":"mine"}',
      'tsconfig.json': '{}',
      '.gitignore': '',
    };
    for (const [name, content] of Object.entries(own)) writeFileSync(at(name), content);
    const { created } = await put();
    assert.equal(created, false);
    for (const [name, content] of Object.entries(own)) assert.equal(readFileSync(at(name), 'utf8'), content, name);
  });

  it('gets new types with another version of the extension, and only then', async () => {
    await put();
    const index = at('node_modules', 'distributed-lab', 'index.d.ts');
    const { ino } = statSync(index);
    await put();
    assert.equal(statSync(index).ino, ino);
    writeFileSync(at('node_modules', 'distributed-lab', 'package.json'), '{"version":"0.0.1"}');
    writeFileSync(at('node_modules', 'distributed-lab', 'old.d.ts'), '');
    await Promise.all([put(), put(), put()]);
    assert.throws(() => statSync(at('node_modules', 'distributed-lab', 'old.d.ts')), /ENOENT/);
  });

  it('resolves packages from the node_modules of the workspace, as they are there', async () => {
    const { file } = await put();
    for (const name of ['published-lock', 'ioredis']) {
      mkdirSync(join(workspace, 'node_modules', name), { recursive: true });
      const about = { name, version: '1.2.3', type: 'module', exports: './index.js' };
      writeFileSync(join(workspace, 'node_modules', name, 'package.json'), JSON.stringify(about));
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

  it('is refused where a link leads out of the workspace', async () => {
    const outside = mkdtempSync(join(base, 'outside-'));
    const target = join(outside, 'target.ts');
    writeFileSync(target, '// not yours\n');

    symlinkSync(outside, at());
    const error = await refused('outside-workspace');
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
      await refused('outside-workspace');
      rmSync(at(name));
    }
    mkdirSync(at('node_modules'));
    symlinkSync(outside, at('node_modules', 'distributed-lab'));
    await refused('outside-workspace');
    assert.equal(readFileSync(target, 'utf8'), '// not yours\n');
    assert.throws(() => statSync(join(outside, 'package.json')), /ENOENT/);
  });

  it('may be reached by a link that stays inside, and in a workspace that is a link itself', async () => {
    mkdirSync(join(workspace, 'src'));
    symlinkSync(join(workspace, 'src'), at());
    assert.equal((await put()).created, true);
    assert.ok(statSync(join(workspace, 'src', 'redis-lock.ts')).isFile());
    const link = join(base, 'link');
    symlinkSync(mkdtempSync(join(base, 'workspace-')), link);
    assert.equal((await ensureExercise(link, lab, { labs, types, language: 'en' })).created, true);
  });

  it('is refused with the cause where a folder has its name or a file has that of its folder', async () => {
    mkdirSync(at('redis-lock.ts'), { recursive: true });
    await refused('not-a-file');
    rmSync(at(), { recursive: true });
    writeFileSync(at(), '');
    await refused('not-writable');
  });

  it('begins again with the old file beside it, every time', async () => {
    const { file } = await put();
    for (const n of [1, 2]) {
      writeFileSync(file, `// try ${n}\n`);
      assert.equal(await restoreStarter(workspace, lab, { labs, types, language: 'en' }), at(`redis-lock.${n}.bak.ts`));
    }
    assert.equal(readFileSync(at('redis-lock.1.bak.ts'), 'utf8'), '// try 1\n');
    assert.equal(readFileSync(at('redis-lock.2.bak.ts'), 'utf8'), '// try 2\n');
    assert.equal(readFileSync(file, 'utf8'), commentsIn(readFileSync(join(labs, lab.exercise.file), 'utf8'), 'en'));
    writeFileSync(at('redis-lock.1.bak.ts'), 'does not compile');
  });
});
