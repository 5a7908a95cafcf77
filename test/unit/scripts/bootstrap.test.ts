import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installed } from '../../../scripts/bootstrap.mjs';
import { root } from '../../../scripts/setup/project-paths.ts';

type Packages = Record<string, { version: string; optional?: boolean }>;

describe('installing the dependencies @posix', () => {
  /**
   * Runs the bootstrap script with a stub in place of npm. Returns a list of booleans and the exit code. Each boolean
   * indicates whether an npm call used --prefer-offline.
   */
  function calls(npm: string): [boolean[], number | null] {
    const folder = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
    try {
      mkdirSync(join(folder, 'scripts'));
      for (const file of ['bootstrap.mjs', 'test.mjs'])
        copyFileSync(join(root, 'scripts', file), join(folder, 'scripts', file));
      const npm_execpath = join(folder, 'npm.cjs');
      writeFileSync(npm_execpath, `console.log('cache', process.argv.includes('--prefer-offline')); ${npm}`);
      const env = { ...process.env, npm_execpath };
      const { stdout, status } = spawnSync(process.execPath, ['scripts/test.mjs'], {
        cwd: folder,
        env,
        encoding: 'utf8',
      });
      return [[...stdout.matchAll(/^cache .*?(true|false)/gm)].map(([, is]) => is === 'true'), status];
    } finally {
      rmSync(folder, { recursive: true });
    }
  }

  it('retries against the registry when installing from the npm cache fails', () => {
    assert.deepEqual(calls('process.exit(7);'), [[true, false], 7]);
  });

  it('does not retry after Ctrl+C', () => {
    const interrupted = `process.on('SIGINT', () => process.exit(1)); setTimeout(() => {}, 30_000); process.kill(process.ppid, 'SIGINT');`;
    assert.deepEqual(calls(interrupted), [[true], 1]);
  });
});

describe('the check for installed dependencies @posix', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function state(locked: Packages, present?: Packages): boolean {
    const own = { '': { version: '0.1.0' } };
    writeFileSync(join(folder, 'package-lock.json'), JSON.stringify({ packages: { ...own, ...locked } }));
    if (present) {
      mkdirSync(join(folder, 'node_modules'));
      const file = join(folder, 'node_modules', '.package-lock.json');
      writeFileSync(file, JSON.stringify({ packages: present }));
    }
    return installed(folder);
  }

  it('fails when nothing is installed', () => {
    assert.equal(state({ 'node_modules/a': { version: '1.0.0' } }), false);
  });

  it('passes when every package is installed', () => {
    assert.equal(state({ 'node_modules/a': { version: '1.0.0' } }, { 'node_modules/a': { version: '1.0.0' } }), true);
  });

  it('fails when a package has the wrong version', () => {
    assert.equal(state({ 'node_modules/a': { version: '1.0.1' } }, { 'node_modules/a': { version: '1.0.0' } }), false);
  });

  it('fails when a package is missing', () => {
    const locked = { 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '1.0.0' } };
    assert.equal(state(locked, { 'node_modules/a': { version: '1.0.0' } }), false);
  });

  it('passes when an optional package for another platform is missing', () => {
    const locked = { 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '1.0.0', optional: true } };
    assert.equal(state(locked, { 'node_modules/a': { version: '1.0.0' } }), true);
  });

  it('fails when an optional package has the wrong version', () => {
    const locked = { 'node_modules/b': { version: '1.0.0', optional: true } };
    assert.equal(state(locked, { 'node_modules/b': { version: '0.9.0' } }), false);
  });
});
