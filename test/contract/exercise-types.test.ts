/** Tests an exercise's bundled type declarations as the editor's compiler resolves them, with no packages installed. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeTypes } from '../../scripts/generate/learner-types.ts';
import { root } from '../../scripts/setup/project-paths.ts';
import { ensureExercise } from '../../src/course/exercises/create-exercise.ts';
import { redisLockInfo as lab } from '../support/panel/panel-views.ts';

const labs = join(root, 'src', 'labs');

describe('exercise type declarations', () => {
  let base: string;
  let types: string;
  let workspace: string;
  const at = (...path: string[]): string => join(workspace, '.distributed-lab', ...path);
  const put = (): ReturnType<typeof ensureExercise> => ensureExercise(workspace, lab, { labs, types, language: 'en' });

  before(async () => {
    base = mkdtempSync(join(tmpdir(), 'distributed-lab-exercise-'));
    types = join(base, 'types');
    await writeTypes(types);
  });

  beforeEach(() => {
    workspace = mkdtempSync(join(base, 'workspace-'));
  });

  after(() => rmSync(base, { recursive: true }));

  /** Compiles the exercise folder and returns the compiler's exit code and output. */
  function compile(): { code: number | null; out: string } {
    const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
    const { status, stdout } = spawnSync(process.execPath, [compiler, '-p', at()], { encoding: 'utf8' });
    return { code: status, out: stdout };
  }

  it('let the exercise and the solution compile without installing packages', async () => {
    await put();
    cpSync(join(labs, lab.exercise.solution), at('solution.ts'));
    assert.deepEqual(compile(), { code: 0, out: '' });
  });

  it('let the exercise compile after an extension upgrade', async () => {
    await put();
    writeFileSync(at('node_modules', 'distributed-lab', 'package.json'), '{"version":"0.0.1"}');
    await put();
    assert.deepEqual(compile(), { code: 0, out: '' });
  });

  it('cover the lab API, ioredis and Node', async () => {
    const { file } = await put();
    const begin = `import { randomBytes } from 'node:crypto';
import type { LockFactory } from 'distributed-lab';
const lock: LockFactory = ({ redis, pause }) => ({
  async acquire(key, ttl) {`;
    const end = `  },
  async release(key) { return (await redis.del(key)) === 1; },
});
export default lock;
`;
    const wrong: readonly (readonly [line: string, diagnostic: string])[] = [
      [`await pause('long'); return undefined;`, '5 TS2345'],
      [`await redis.sett(key, 'x'); return undefined;`, '5 TS2551'],
      [`await redis.set(key, { token: 1 }); return undefined;`, '5 TS2353'],
      [`return { token: randomBytes(20) };`, '4 TS2322'],
      [`return { token: randomBytes(20).toStrin('hex') };`, '5 TS2551'],
    ];
    // Compile all files together, because each compiler run takes a second.
    for (const [index, [line]] of wrong.entries()) writeFileSync(at(`wrong-${index}.ts`), `${begin}\n${line}\n${end}`);
    const right = `return { token: randomBytes(20).toString('hex'), validUntil: ttl };`;
    writeFileSync(file, `${begin}\n${right}\n${end}`);
    const diagnostics = compile().out.match(/^\S+\(\d+,\d+\): error TS\d+/gm);
    assert.deepEqual(
      diagnostics?.map((diagnostic) => diagnostic.replace(/^.*?([\w-]+\.ts)\((\d+),.*(TS\d+)$/, '$1 $2 $3')).sort(),
      wrong.map(([, diagnostic], index) => `wrong-${index}.ts ${diagnostic}`),
    );
  });
});

describe('an exercise in a repository', () => {
  let repository: string;

  before(async () => {
    repository = mkdtempSync(join(tmpdir(), 'distributed-lab-repository-'));
    const types = join(repository, 'node_modules', 'types');
    await writeTypes(types);
    mkdirSync(join(repository, 'src'));
    writeFileSync(join(repository, 'src', 'one.ts'), 'export const one = 1;\n');
    writeFileSync(join(repository, 'tsconfig.json'), '{ "compilerOptions": { "noEmit": true } }\n');
    // Simulate a repository whose code style differs from that of the exercises.
    const formatter = '"formatter": { "indentStyle": "space", "lineWidth": 80 }';
    const linter = '"linter": { "rules": { "nursery": "error", "style": "error" } }';
    writeFileSync(join(repository, 'biome.json'), `{\n  ${formatter},\n  ${linter}\n}\n`);
    await ensureExercise(repository, lab, { labs, types, language: 'en' });
  });

  after(() => rmSync(repository, { recursive: true }));

  it('is excluded from the repository’s TypeScript project', () => {
    const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
    const args = [compiler, '-p', repository, '--listFilesOnly'];
    const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    const own = stdout.split('\n').filter((file) => file.startsWith(repository));
    assert.deepEqual([status, own], [0, [join(repository, 'src', 'one.ts')]]);
  });

  it('causes no errors in the repository’s linter', () => {
    const linter = join(root, 'node_modules', '@biomejs', 'biome', 'bin', 'biome');
    const { status, stdout, stderr } = spawnSync(process.execPath, [linter, 'ci', '.'], {
      cwd: repository,
      encoding: 'utf8',
    });
    assert.equal(status, 0, stdout + stderr);
  });
});
