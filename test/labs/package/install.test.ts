/** Installs the package with npm in an empty folder and runs it with the machine's own Node version. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { cp, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dlab, inProject, install, pack } from '../../../scripts/release/npm-package.ts';
import { root } from '../../../scripts/setup/project-paths.ts';
import { run } from '../../../scripts/setup/run-command.ts';
import { addressFor, processesRuntime, startOptions, uniqueId } from '../../contract/support/runtimes.ts';
import { isFullSuite } from '../../support/full-suite.ts';

const minutes = 60_000;

/** Returns the manual's examples that import the package. */
async function manualExamples(): Promise<string[]> {
  const examples: string[] = [];
  for (const page of ['patterns', 'reference/package', 'reference/pattern-failures']) {
    for (const extension of ['md', 'zh-cn.md']) {
      const markdown = await readFile(join(root, 'docs', `${page}.${extension}`), 'utf8');
      examples.push(...(markdown.match(/(?<=^```ts\n).*?(?=^```)/gms) ?? assert.fail(`${page} has no example.`)));
    }
  }
  return examples;
}

describe('the installed npm package', function () {
  this.timeout(10 * minutes);

  const place = processesRuntime();
  let base: string;
  let redis: string;

  before(async () => {
    base = await mkdtemp(join(tmpdir(), 'distributed-lab-install-'));
    const { endpoint } = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
    redis = addressFor('redis', endpoint);
  });
  after(async () => {
    await place.close();
    await rm(base, { recursive: true, force: true });
  });

  /** Creates a Git repository from the current working tree. */
  async function repository(): Promise<string> {
    const folder = join(base, 'repository');
    const files = await run('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: root });
    for (const file of files.split('\0')) {
      if (file && existsSync(join(root, file))) await cp(join(root, file), join(folder, file));
    }
    const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
    for (const args of [
      ['init', '-q'],
      ['add', '-A'],
      [...author, 'commit', '-q', '-m', 'All'],
    ]) {
      await run('git', args, { cwd: folder });
    }
    return folder;
  }

  /** Installs the package and runs a lab. Then compiles the manual's examples, and runs a program that imports it. */
  async function use(name: string, from: string): Promise<void> {
    const folder = join(base, name);
    await install(folder, from);
    const wanted = ['--scene', 'one-at-a-time', '--client', 'reference', '--runtime', 'processes', '--json'];
    const result = JSON.parse(await dlab(folder, 'run', 'redis-lock', ...wanted, '--html', 'run.html'));
    assert.ok(existsSync(join(folder, 'run.html')));
    assert.equal(result.verdict, 'holds');

    for (const name of ['ioredis', 'pg', '@types']) {
      await symlink(join(root, 'node_modules', name), join(folder, 'node_modules', name), 'junction');
    }
    await cp(join(root, 'test/support/dependent/app.ts'), join(folder, 'app.ts'));
    const files = ['app.ts'];
    for (const [i, example] of (await manualExamples()).entries()) {
      files.push(`example-${i}.ts`);
      await writeFile(join(folder, `example-${i}.ts`), example);
    }
    const compiler = join(root, 'node_modules/typescript/bin/tsc');
    const options = ['--strict', '--module', 'nodenext', '--target', 'es2022', '--types', 'node'];
    await run(process.execPath, [compiler, ...options, ...files], { cwd: folder });
    assert.deepEqual(JSON.parse(await inProject(folder, 'node', 'app.js', redis, result.history)), {
      held: true,
      released: true,
      outcome: 'holds',
    });
  }

  it('runs a lab and can be imported when installed from a tarball', async () => {
    // Pack the existing build, because rebuilding would delete files that parallel tests are using.
    await use('tarball', await pack(base));
  });

  // Only the full suite installs from Git. The resulting package is the same, and npm takes a minute to install the
  // dependencies and rebuild.
  if (!isFullSuite) return;
  it('runs a lab and can be imported when installed from a Git repository', async () => {
    await use('git', `git+file://${await repository()}`);
  });
});
